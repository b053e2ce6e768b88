/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job what chrt(1), ionice(1) and taskset(1) have set for its caller.
 *
 * Policies and I/O classes that anybody may have hold on every node. Real time holds only at home:
 * it is a right that one machine has granted, and would starve the owner of another. The taskset
 * names CPUs of home, so it holds only there too.
 */
#ifndef MOSIX_COMMON_SYSTEM_SCHEDULING_H
#define MOSIX_COMMON_SYSTEM_SCHEDULING_H

#include <stdint.h>
#include <sys/types.h>

#include "common/system/cpu_mask.h"
#include "proto/mosix.pb-c.h"

/* These take any number. A policy may include SCHED_RESET_ON_FORK. */
bool scheduling_is_real_time(uint32_t policy);
bool scheduling_is_real_time_io(uint32_t ioprio);

/* Sets the policy, priority and ioprio of @ret to those of a thread. Returns 0 or -errno. */
int scheduling_read(pid_t tid, Mosix__Scheduling *ret);
/* True if the thread has a real-time policy or I/O class. */
bool scheduling_has_real_time(pid_t tid);
/* These return 0 or a negative errno. */
int scheduling_set_policy(pid_t tid, uint32_t policy, uint32_t priority);
int scheduling_set_ioprio(pid_t tid, uint32_t ioprio);
/* Gives a thread that has a real-time policy the normal one. */
void scheduling_leave_real_time(pid_t tid);

/* The attributes that a job does not get. */
enum scheduling_loss {
	SCHEDULING_LOST_AWAY = 1 << 0, /* real time, because the job is not at home */
	SCHEDULING_LOST_POLICY = 1 << 1,
	SCHEDULING_LOST_IOPRIO = 1 << 2,
	SCHEDULING_LOST_CPUS = 1 << 3, /* of the taskset */
};

/* Returns the message for the user about the lowest of @losses, and removes that from them. */
const char *scheduling_take_loss(unsigned int *losses);

/*
 * Gets the CPUs of a job with @s, which may be NULL: the caller's, and at home only those in the
 * taskset. Returns the losses.
 */
unsigned int scheduling_cpus(const Mosix__Scheduling *s, bool at_home, struct cpu_mask *ret);
/* Applies @s, which may be NULL or hostile, to the job's first process. Returns the losses. */
unsigned int scheduling_apply(pid_t pid, const Mosix__Scheduling *s, bool at_home);
/* Applies only the real time of @s to a thread at home, where it has the defaults. Likewise. */
unsigned int scheduling_regain_real_time(pid_t tid, const Mosix__Scheduling *s);

#endif
