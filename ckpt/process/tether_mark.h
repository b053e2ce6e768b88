/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the tether (doc/tether.md) from a job's other seccomp filters. criu cannot carry the
 * listener of a filter, so a dump leaves the tether out, and the restored job gets a new one.
 */
#ifndef MOSIX_CKPT_PROCESS_TETHER_MARK_H
#define MOSIX_CKPT_PROCESS_TETHER_MARK_H

#include <linux/filter.h>
#include <linux/seccomp.h>

/*
 * The tether's first instruction. It has no effect, and is of a kind that lets the kernel still
 * work out which calls always pass, and skip the filter for them.
 */
#define TETHER_MARK BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0x4d535854)
/* The same for the filter that keeps a job movable. It has no mark before release 0.7.0. */
#define JOB_FILTER_MARK BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0x4d53584a)
/* A dump saves this whole filter in place of a tether that is a thread's first filter. */
#define TETHER_STAND_IN BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
/* MSG_PROXY, which Linux ignores. It lets the sendmsg() pass that brings the guest the listener. */
#define TETHER_UNHELD_SEND 0x10
#define TETHER_LENGTH_MAX 461 /* instructions */
#define TETHER_RESTART 513    /* the kernel's ERESTARTNOINTR, which restarts a call in any case */
/* No signal handler may interrupt a call that the guest has taken: it would fail with EINTR. */
#define TETHER_FLAGS                                                                 \
	(SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV | \
	 SECCOMP_FILTER_FLAG_SPEC_ALLOW)

#endif
