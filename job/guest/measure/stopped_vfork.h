/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Completes a stop that caught a child between vfork() and execve(). The parent waits in the kernel
 * for that child, so it never stops: the job seems to run, and criu cannot save it. Shells and
 * posix_spawn() use vfork(), so any SIGSTOP or Ctrl-Z to a process group can end like this.
 */
#ifndef MOSIX_JOB_GUEST_MEASURE_STOPPED_VFORK_H
#define MOSIX_JOB_GUEST_MEASURE_STOPPED_VFORK_H

/* True if a process in @cgroup waits in vfork() for a stopped child. */
bool stopped_vfork_exists(const char *cgroup);
/*
 * Lets each such child run until it has executed its program, where it stops again. Blocks as long
 * as a child does, so it runs in mosix-vfork (probes.c). Killing the caller stops the child again
 * too. Returns 0 or -errno.
 */
int stopped_vfork_finish(const char *cgroup);

#endif
