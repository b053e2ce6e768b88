/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * After a stop and a SIGCONT, Linux resumes poll(), a sleep or a timed futex wait as
 * restart_syscall(). Only the kernel then knows the call and its deadline, and criu makes it fail
 * with EINTR. But the arguments are still in the registers. If they fit only one of those calls,
 * and tell how long it has left, the thread can make that call anew. Otherwise the job must wait.
 */
#ifndef MOSIX_CKPT_PROCESS_RESUMED_SLEEPS_H
#define MOSIX_CKPT_PROCESS_RESUMED_SLEEPS_H

#include <sys/types.h>
#include <sys/user.h>

/* True if the thread is in such a sleep, and could not make it anew. */
bool resumed_sleep_is_unknown(pid_t tid);
/*
 * Changes the registers of a stopped thread for that, and returns 1. Returns 0 if it is in no such
 * sleep, or -ERESTART if it cannot make it anew.
 */
int resumed_sleep_renew(pid_t tid, struct user_regs_struct *r);

#endif
