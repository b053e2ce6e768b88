/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes a job at its home, and hands it to start_order.h. */
#ifndef MOSIX_DAEMON_HOME_START_START_H
#define MOSIX_DAEMON_HOME_START_START_H

#include "daemon/home/jobs.h"
#include "policy/balance/balance.h"

/* Starts a job for the deputy @c and replies to it. May steal fields of @m, and *@bundle. */
void job_start(struct client *c, Mosix__JobStart *m, int *bundle);
/* Starts a job that borrows a process of @root, unless home is the best node. May steal m->spec. */
void job_start_split(struct mosixd *d, uint64_t root, Mosix__JobStart *m);

/* These return 0, or a negative errno with @e set. The first checks the limits on jobs. */
int jobs_check_room(struct mosixd *d, uid_t uid, struct err *e);
/* Checks the request of @c, and adds the caller's identity and limits to it. */
int job_check_request(struct client *c, Mosix__JobStart *m, int bundle, struct err *e);
/* Returns true if the request must come again, because job_set_number() would wait for the disk. */
bool job_awaits_number(struct mosixd *d, const Mosix__JobSpec *spec);
int job_set_number(struct mosixd *d, Mosix__JobSpec *spec, struct err *e);
/* Makes the job of a checked and numbered request, to start on @n. -EAGAIN: a shortage. */
int job_create(struct mosixd *d, const struct client *c, Mosix__JobStart *m, const struct node *n,
	       const struct balance_decision *dec, struct job **ret, struct err *e);
/* Records and starts that job. @c and @bundle may be NULL if it is detached. */
void job_launch(struct job *j, struct client *c, int *bundle, const struct balance_decision *dec);

#endif
