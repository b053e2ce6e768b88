/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes a job's priority, limits and interval of checkpoints. */
#ifndef MOSIX_DAEMON_QUEUE_UPDATE_H
#define MOSIX_DAEMON_QUEUE_UPDATE_H

#include "daemon/queue/waiting.h"

struct job;

/*
 * Carries out OP_UPDATE for the user @uid. Either of @w and @j may be NULL. An array passes it on
 * to its tasks. Returns 0, or a negative errno with a message.
 */
int queue_update(struct mosixd *d, struct waiting_job *w, struct job *j, uint32_t uid,
		 const Mosix__Request *m, struct err *e);

#endif
