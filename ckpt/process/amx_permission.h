/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process asks the kernel once for the permission to use AMX, and would get SIGILL without it.
 * criu does not carry that permission. Only the process itself can read or request it, so both ends
 * of a move inject arch_prctl(2).
 */
#ifndef MOSIX_CKPT_PROCESS_AMX_PERMISSION_H
#define MOSIX_CKPT_PROCESS_AMX_PERMISSION_H

#include <stddef.h>
#include <sys/types.h>

/* The processes that have the permission, by their PIDs in the job. */
struct amx_holders {
	pid_t *pids;
	size_t count;
};

void amx_holders_done(struct amx_holders *h);

/*
 * Adds the holders in the frozen @cgroup to @h. Touches no process if this CPU lacks AMX. Otherwise
 * the job dies if the caller dies meanwhile, so this is for the guest. Returns 0 or a negative
 * errno.
 */
int amx_holders_find(struct amx_holders *h, const char *cgroup, int freeze_ms);

/* Makes the process, which the caller has stopped, ask for it. Returns 0 or a negative errno. */
int amx_permission_request(pid_t pid);

#endif
