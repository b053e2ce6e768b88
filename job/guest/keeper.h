/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A keeper is a child of the guest process that stops a job which must not run unattended. It kills
 * the job when the guest dies without a successor, and freezes it when the guest misses a deadline.
 */
#ifndef MOSIX_JOB_GUEST_KEEPER_H
#define MOSIX_JOB_GUEST_KEEPER_H

#include <stdint.h>
#include <sys/types.h>

/* How long the guest and its keeper wait for a killed job to end. */
#define JOB_KILL_MS 10000

struct keeper {
	pid_t pid; /* 0: there is no keeper, and the other fields mean nothing */
	int pidfd;
	int socket; /* the keeper waits for this to close */
	int timer;
};

int keeper_start(struct keeper *k, const char *cgroup);
/* Replaces the deadline. @ms is a time of CLOCK_BOOTTIME. */
int keeper_set_deadline(const struct keeper *k, int64_t ms);
bool keeper_is_alive(const struct keeper *k);
/* Ends the keeper, if there is one, and leaves the job as it is. */
void keeper_stop(struct keeper *k);

#endif
