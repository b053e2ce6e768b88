/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the waiting jobs that name a job in --after. */
#ifndef MOSIX_DAEMON_QUEUE_DEPENDENCIES_H
#define MOSIX_DAEMON_QUEUE_DEPENDENCIES_H

#include "daemon/queue/waiting.h"

/* Notes all jobs of w->record->after. Returns 0 or -ENOMEM. */
int dependencies_add(struct waiting_job *w);
void dependencies_remove(struct waiting_job *w);
/* Returns a job that waits for @job, and forgets that it does; or NULL. */
struct waiting_job *dependencies_take(uint64_t job);

#endif
