/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the requests of mosixctl about waiting jobs, and about the priority of any job. */
#ifndef MOSIX_DAEMON_QUEUE_COMMANDS_H
#define MOSIX_DAEMON_QUEUE_COMMANDS_H

#include <sys/types.h>

#include "daemon/base/clients.h"
#include "daemon/cluster/requester.h"

/* Returns false, without an answer, if the request about @job is not one for the queue. */
bool queue_answer(struct mosixd *d, const struct requester *who, uint64_t job,
		  const Mosix__Request *m);
typedef void job_request_fn(struct mosixd *d, const struct requester *who, uint64_t job,
			    const Mosix__Request *m);
/* If @job is an array, passes a request that its tasks should get to @handle, for each of them. */
void queue_pass_to_tasks(struct mosixd *d, const struct requester *who, uint64_t job,
			 const Mosix__Request *m, job_request_fn *handle);
/* Answers OP_SIGNAL_WAITING. No job starts in between. */
void queue_signal_waiting(struct mosixd *d, const struct requester *who, const Mosix__Request *m);
/* Ends the waiting jobs of @uid, without their --on-end commands. Returns their number. */
unsigned int queue_end_user(struct mosixd *d, uint32_t uid);
/* Answers with one page of the waiting jobs of the requester, or of @all users. */
void queue_list(struct mosixd *d, const struct requester *who, bool all, uint64_t from);
/* Tells in the answer to a plain OP_PS whether there are such jobs. */
void queue_announce(struct mosixd *d, const struct requester *who, bool all, Mosix__Reply *m);
/*
 * Returns the waiting job whose deputy @asker sees as @pid, if @who may control it; or 0. @asker is
 * NULL for a request from another node, whose PIDs mean nothing here.
 */
uint64_t queue_job_of_pid(const struct client *asker, const struct requester *who, pid_t pid);

#endif
