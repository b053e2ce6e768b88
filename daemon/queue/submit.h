/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the requests of mosix-run -q, and confirms each job once it is on disk. */
#ifndef MOSIX_DAEMON_QUEUE_SUBMIT_H
#define MOSIX_DAEMON_QUEUE_SUBMIT_H

#include "daemon/base/clients.h"
#include "proto/mosix.pb-c.h"

/* Answers @c, now or later. May steal fields of @m, and *@bundle. */
void submit_job(struct client *c, Mosix__JobStart *m, int *bundle);
/* For waiting_open(). */
void submit_on_written(void *daemon, uint64_t serial, int error);
/* Returns the rank (policy/queue/wish.h) of a job to which @uid gives @priority. */
int32_t submit_rank(uint32_t uid, int32_t priority);

#endif
