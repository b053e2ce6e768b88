/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds threads that use the registers of AMX or APX (see amx.h). Only ptrace shows which extended
 * registers are in use.
 */
#include "ckpt/state/amx.h"

#include <elf.h>
#include <errno.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/system/proc.h"

#define XSTATE_BV 512 /* offset of the header in the XSAVE area */
#define XSTATE_SIZE (64u << 10)

/* Reads the mask of a stopped thread's register sets that are not in their initial state. */
static int read_xstate_bits(pid_t tid, uint64_t *ret)
{
	static uint8_t area[XSTATE_SIZE];
	struct iovec iov = {area, sizeof(area)};

	*ret = 0;
	if (ptrace(PTRACE_GETREGSET, tid, NT_X86_XSTATE, &iov) < 0)
		return -errno;
	if (iov.iov_len >= XSTATE_BV + sizeof(*ret))
		memcpy(ret, area + XSTATE_BV, sizeof(*ret));
	return 0;
}

int amx_thread_uses(pid_t tid, uint64_t bits)
{
	struct thread_stop stop;
	uint64_t used = 0;
	int r, released;

	r = thread_stop(&stop, tid);
	if (r < 0)
		return r;
	r = read_xstate_bits(tid, &used);
	released = thread_release(&stop);
	if (r == 0)
		r = released;
	return r < 0 ? r : (used & bits) != 0;
}

static int check_thread(void *arg, pid_t pid, pid_t tid)
{
	struct err *e = arg;
	pid_t inner = 0;
	int r;

	r = amx_thread_uses(tid, XCR0_AMX | XCR0_APX);
	if (r == 0 || r == -ESRCH)
		return 0;
	proc_ns_pid(pid, &inner);
	if (r < 0)
		return err_sys(e, r, "Cannot read the registers of process %d of the job",
			       (int)inner);
	if (cpu_xcr0() & XCR0_APX && amx_thread_uses(tid, XCR0_APX) != 0)
		return err_set(
			e, -ENOTSUP,
			"process %d of the job uses the registers of APX, which criu does not "
			"save; build it without -mapxf",
			(int)inner);
	return err_set(e, -ENOTSUP,
		       "Process %d of the job uses AMX tile registers, which cannot be moved: try "
		       "again when it has released them.",
		       (int)inner);
}

int amx_check(const char *cgroup, struct err *e)
{
	if (!(cpu_xcr0() & (XCR0_AMX | XCR0_APX)))
		return 0;
	return tasks_each_thread(cgroup, check_thread, e);
}
