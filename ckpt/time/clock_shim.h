/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds offsets to the CPU times that a process reads. Linux cannot set those clocks, and a call
 * that the tether held would be slow and could fail with EINTR.
 *
 * So the process gets a shim (ckpt/process/shims.h) with a table of offsets. It serves
 * clock_gettime() in the vDSO, and getrusage() and times() in glibc.
 */
#ifndef MOSIX_CKPT_TIME_CLOCK_SHIM_H
#define MOSIX_CKPT_TIME_CLOCK_SHIM_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/inject.h"

struct clock_offset {
	uint32_t call;     /* SYS_clock_gettime, SYS_getrusage or SYS_times */
	int32_t argument;  /* the call's first one; 0 for times() */
	int64_t thread;    /* the caller's ID in the job, or 0 for any thread */
	uint64_t words[4]; /* laid out like the call's result */
};

/*
 * Adds the earlier offsets of process @pid to @list, and installs the sums. The caller must be
 * in thread_stops_call().
 *
 * Returns 0, or a positive errno if some clock lacks its offset. Returns a negative errno only if
 * the process may have been harmed.
 */
int clock_shim_add(pid_t pid, struct call_site site, struct clock_offset *list, size_t count);
/* Gives what the shim of a running process adds to times(), or zeros. */
void clock_shim_read_ticks(pid_t pid, uint64_t ret[4]);

#endif
