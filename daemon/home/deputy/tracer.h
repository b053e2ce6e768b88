/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Traces the two idle threads of a deputy (cli/run/deputy/hold_thread.h), which do not run
 * meanwhile. That uses three rules of Linux:
 *
 * - Nobody can reap a process while a traced thread of it is a zombie.
 * - A thread under PTRACE_LISTEN traps when a stop of its process begins or ends. That is the *hold
 *   thread*.
 * - The parent learns of a stop only when all threads have taken part, and one that waits for its
 *   tracer takes no part until it is resumed. That is the *brake*.
 *
 * Each tracer is a thread of its own. ptrace() waits while its target is in execve(), so a user
 * could otherwise block the loop, or the tracers of others. Call these functions from the loop.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_TRACER_H
#define MOSIX_DAEMON_HOME_DEPUTY_TRACER_H

#include <stdint.h>
#include <sys/types.h>

struct tracer_task {
	uint64_t job;
	pid_t pid, hold;
	pid_t brake; /* 0: the deputy has none, and its stops go unnoticed */
	int stops;   /* a pipe that does not block, and stays open */
};

/* The tracer repeats this on that pipe until the stop is confirmed, over, or some seconds old. */
struct tracer_stop {
	uint64_t job, id;
};

struct tracer;

/* Returns NULL on failure; the threads then exit. */
struct tracer *tracer_start(const struct tracer_task *task);
/* Lets the deputy's parent see that stop. */
void tracer_confirm(struct tracer *t, uint64_t id);
/* Lets the threads exit, but keeps their zombies. Returns true once they have. */
bool tracer_end_threads(struct tracer *t);
/* Lets go of the threads, and frees @t. */
void tracer_release(struct tracer *t);

#endif
