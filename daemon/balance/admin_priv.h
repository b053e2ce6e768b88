/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of admin_commands.c and evacuation.c that only the files of daemon/balance/ use. */
#ifndef MOSIX_DAEMON_BALANCE_ADMIN_PRIV_H
#define MOSIX_DAEMON_BALANCE_ADMIN_PRIV_H

#include <ev.h>

#include "daemon/balance/admin_commands.h"
#include "daemon/cluster/requester.h"

struct evacuation;
struct job;
struct node;

struct evacuations {
	struct evacuation *list; /* drain, expel and bring requests in progress */
	struct ev_timer timer;   /* runs while the list is not empty */
};

/* admin_commands.c */
/* Returns true if balancing is switched off, by mosixctl or in mosixd.conf. */
bool admin_is_balancing_off(const struct mosixd *d);
/* Returns true if other homes' jobs must leave: during an expel, or above [guests] max. */
bool admin_must_expel(struct mosixd *d);
/* Updates the flags and job classes in this node's sample, which tell others what it accepts. */
void admin_publish_flags(struct mosixd *d);

/* evacuation.c */
/* Starts a drain, expel or bring. @who gets the last reply once all jobs are gone or stuck. */
void evacuation_start(struct mosixd *d, const struct requester *who, const Mosix__Request *m);
/* Cancels all requests of kind @op, and fails each with @why. */
void evacuation_cancel(struct mosixd *d, Mosix__RequestOp op, const char *why);
/* Schedules progress replies and further moves. Call it when a move has ended. */
void evacuation_update_soon(struct mosixd *d);
bool evacuation_is_expelling(const struct mosixd *d);
/* Returns true if a bring in progress covers @j. */
bool evacuation_is_bringing(const struct job *j);
/* Marks the links to the requesters' nodes as needed. */
void evacuation_mark_links(struct mosixd *d);
/* Forgets the requesters on @n, which can no longer get a reply. */
void evacuation_on_link_down(struct node *n);
void evacuation_free_all(struct mosixd *d);

#endif
