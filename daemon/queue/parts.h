/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job with --nodes runs on one node, and has a *part* on each of the others. A part is a resident
 * job that holds the room there, and runs mosix-rshd for the job's mosix-rsh. The job gathers its
 * parts while it waits, one grant at a time, and starts with the last grant.
 *
 * A part that no waiting or running job claims is killed, and so is a job that has lost a part
 * or a node. These two rules are all the recovery: a new daemon lets a waiting job gather anew.
 *
 * When the job exits, home ends its parts first, so that their writes and warnings have arrived.
 * Meanwhile the job's node keeps the report of the exit, and repeats it for a new daemon.
 */
#ifndef MOSIX_DAEMON_QUEUE_PARTS_H
#define MOSIX_DAEMON_QUEUE_PARTS_H

#include "daemon/queue/waiting.h"

struct job;

/* Adds to @rq the nodes that @w has and still needs. Take @w out of the line before it changes. */
void parts_fill_request(const struct waiting_job *w, struct line_request *rq);
unsigned int parts_count(const struct waiting_job *w);
/* True if the next grant of @w is for a part. */
bool parts_are_missing(const struct waiting_job *w);
bool parts_are_starting(const struct waiting_job *w);
/* True if @w has held its parts for so long that it should try other nodes. */
bool parts_are_overdue(const struct waiting_job *w);

/* Starts a part with @grant, which it takes in any case. Returns 0, or an errno with @e set. */
int parts_add(struct mosixd *d, struct waiting_job *w, struct grant_ref grant, struct err *e);
/* Gives the job's parts and nodes to its spec @s, for a start on @node. Returns 0 or -ENOMEM. */
int parts_describe(struct mosixd *d, const struct waiting_job *w, uint32_t node, Mosix__JobSpec *s);
/* Ends the claim of @w to its parts. */
void parts_release(struct mosixd *d, struct waiting_job *w);

/* These two return the waiting job whose part @j is, if @j has begun to run or has ended. */
struct waiting_job *parts_on_job_recorded(const struct job *j);
struct waiting_job *parts_on_job_ended(const struct job *j);
void parts_on_job_ending(struct job *j);
void parts_on_job_signalled(struct job *j, uint32_t signal);
/* Answers the event delays_end. */
bool parts_delay_end(struct job *j, const Mosix__GuestExited *m);
/* Applies the two rules, and ends the jobs that no longer wait for their parts. */
void parts_tick(struct mosixd *d);

#endif
