/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out a SIGKILL in the root of a family if it hits a deputy. A killed deputy would let
 * wait() return while its child still holds locks and writes files. So the deputy is asked to pass
 * SIGKILL on, and ends when the child has (job/watcher/deputy_call.h).
 */
#ifndef MOSIX_JOB_GUEST_TETHER_KILLS_H
#define MOSIX_JOB_GUEST_TETHER_KILLS_H

#include "common/system/held_call.h"
#include "job/guest/job_copy.h"

/* Returns true if it has carried out this kill() for a process or group. Call it as root. */
bool kills_carry_out(const struct job_copy *c, const struct held_call *call);
/* Does job_copy_signal() by the same rule, for a signal from outside the job. */
int kills_signal(const struct job_copy *c, uint32_t pid, int sig);

#endif
