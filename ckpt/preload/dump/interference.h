/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps deaths and signals from disturbing criu during a dump, and criu from disturbing signals.
 *
 * While criu runs its code in a thread, it waits for any child, and gives up on the spot if another
 * one has died or the thread stops for a signal. That leaves a breakpoint or foreign registers in
 * the thread. So criu sees only the stops that it has caused, and the worker notices the rest when
 * the dump is done.
 *
 * criu would also let a stopped process run to take its stop signals, which discards other ones,
 * and would stop it again at the end, which undoes a SIGCONT. Neither reaches the kernel; see
 * ckpt/process/inject.h.
 *
 * criu's code leaves a process when its socket to criu closes. A dying criu closes that before it
 * stops tracing, so the job would run without its seccomp filters for a moment. A second process
 * therefore shares criu's descriptors until criu is gone.
 */
#ifndef MOSIX_CKPT_PRELOAD_DUMP_INTERFERENCE_H
#define MOSIX_CKPT_PRELOAD_DUMP_INTERFERENCE_H

#include <signal.h>
#include <sys/ptrace.h>
#include <sys/types.h>

/* Follows criu's calls of ptrace(). Returns false for one that must only seem to succeed. */
bool interference_admits(enum __ptrace_request request, pid_t tid);
/* Takes the result of PTRACE_GETSIGINFO. */
void interference_edit_stop(pid_t tid, siginfo_t *si);
/* Takes the result of an open, and hides the pending signals in /proc/PID/status. */
__attribute__((weak)) int interference_edit_status(int fd, const char *path);

#endif
