/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops threads of a job briefly with ptrace, so that the guest or the worker can read or change
 * their registers. The threads may be frozen.
 *
 * A thread that is killed meanwhile stays a zombie, and keeps its job from ending, until the caller
 * reaps it or exits.
 */
#ifndef MOSIX_CKPT_PROCESS_THREAD_STOP_H
#define MOSIX_CKPT_PROCESS_THREAD_STOP_H

#include <signal.h>
#include <stddef.h>
#include <sys/types.h>

/* The stop at the entry or exit of a call, with PTRACE_O_TRACESYSGOOD. */
#define CALL_STOP (SIGTRAP | 0x80)

/* mosixd's threads of this name trace deputies. This module treats their tracees as exited. */
#define HOLD_TRACER_NAME "mosix-tracer"

struct thread_stop {
	pid_t tid;
};

/*
 * Stops a thread. Returns 0 or a negative errno: -ESRCH if it has exited, -EPERM if it is already
 * traced, -EBUSY if it waits in vfork(). Such a thread counts as frozen, but would never stop while
 * its child is frozen or stopped.
 */
int thread_stop(struct thread_stop *t, pid_t tid);
/* True for a zombie, and for an idle thread of a deputy (cli/run/deputy/hold_thread.h). */
bool thread_never_runs(pid_t tid);
/* Only begins to trace it, with the ptrace(2) @options. Returns 0 or a negative errno. */
int thread_seize(pid_t tid, long options);
/* These return 0 or a negative errno at once. A thread that goes on takes @signal, or none. */
int thread_ask_to_stop(pid_t tid);
int thread_set_options(pid_t tid, long options);
int thread_resume(pid_t tid, int signal);
int thread_resume_to_call(pid_t tid);
int thread_listen(pid_t tid);
int thread_detach(pid_t tid, int signal);
/*
 * Waits for the next stop of a traced thread. Returns its signal, with any ptrace event in the next
 * eight bits, or -ESRCH if the thread has died.
 */
int thread_wait(pid_t tid);
/* Likewise, but returns -ETIMEDOUT if it does not stop. The caller must have blocked SIGCHLD. */
int thread_wait_within(pid_t tid, int seconds);
/*
 * Interrupts a seized thread, which runs or has stopped for @signal, and waits until it has stopped
 * for the interrupt. It takes that signal and any that stops it first; a detach would discard them.
 */
int thread_interrupt(pid_t tid, int signal);
/* Detaches from the thread. Returns 0 or a negative errno. */
int thread_release(const struct thread_stop *t);

/* Lets a process that a signal has stopped run until it executes a program, and waits for that. */
void thread_run_to_exec(pid_t pid);

/* A set of stopped threads. */
struct thread_stops {
	struct thread_stop *list;
	size_t count, size;
};

/* Stops a thread and adds it to the set. Returns 0, also if it has exited, or a negative errno. */
int thread_stops_add(struct thread_stops *s, pid_t tid);
/* Releases all threads and empties the set. Returns 0 or the first error. */
int thread_stops_release(struct thread_stops *s);

/*
 * Lets @fn inject calls into the frozen job in @cgroup, which needs a thaw. Meanwhile all threads
 * are stopped, and die if the caller dies. Even on failure none goes on with its work. Returns the
 * result of @fn or a negative errno.
 */
int thread_stops_call(const char *cgroup, int freeze_ms, int (*fn)(void *arg), void *arg);
/* Likewise, but passes over the threads that wait in vfork() for a child that is stopped too. */
int thread_stops_call_beside_vfork(const char *cgroup, int freeze_ms, int (*fn)(void *arg),
				   void *arg);

#endif
