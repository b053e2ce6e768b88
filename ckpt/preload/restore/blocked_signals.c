/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job. A process gets the job's signal handlers while it is
 * still root, so criu blocks the signals first. The C library would leave out 32 and 33.
 */
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LIBRARY_SIGNALS (UINT64_C(3) << 31)

int sigprocmask(int how, const sigset_t *set, sigset_t *old)
{
	uint64_t mask = 0;

	if (set)
		memcpy(&mask, set, sizeof(mask));
	if (how == SIG_SETMASK)
		mask |= LIBRARY_SIGNALS;
	return (int)syscall(SYS_rt_sigprocmask, how, set ? &mask : NULL, old, sizeof(mask));
}
