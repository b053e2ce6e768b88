/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Holds the requests of `mosixctl wait` whose jobs have not ended yet. */
#ifndef MOSIX_DAEMON_HOME_ENDED_END_WAITERS_H
#define MOSIX_DAEMON_HOME_ENDED_END_WAITERS_H

#include "daemon/cluster/requester.h"

struct node;

/* Lets @who wait for @job, and confirms or refuses that. */
void job_waiters_add(struct mosixd *d, const struct requester *who, uint64_t job);
/* Sends the final reply @m to all waiters of @job. */
void job_waiters_answer(struct mosixd *d, uint64_t job, Mosix__Reply *m);
/* Drops the waiters of a local client that has disconnected. */
void job_waiters_client_gone(struct mosixd *d, uint64_t client);
/* Drops the waiters from @n, whose link is down. That node informs its users itself. */
void job_waiters_node_down(const struct node *n);
/* Marks the links to nodes with waiters as needed. */
void job_waiters_mark_nodes(struct mosixd *d);
void job_waiters_free(void);

#endif
