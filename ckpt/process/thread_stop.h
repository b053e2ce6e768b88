/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stopping one thread for a moment, by ptrace, to look at its registers or to change them. It may
 * be frozen.
 */
#ifndef MOSIX_CKPT_PROCESS_THREAD_STOP_H
#define MOSIX_CKPT_PROCESS_THREAD_STOP_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct thread_stop {
	pid_t tid;
	bool was_stopped; /* by a signal */
};

/* 0 or negative: -ESRCH when it has ended, -EPERM when it is traced already. */
int thread_stop(struct thread_stop *t, pid_t tid);
/* Lets go of it. 0 or negative. */
int thread_release(const struct thread_stop *t);

/* Many of them. */
struct thread_stops {
	struct thread_stop *list;
	size_t count, size;
};

/* 0, also if it has ended; or negative. */
int thread_stops_add(struct thread_stops *s, pid_t tid);
/* Lets go of all. 0 or negative. */
int thread_stops_release(struct thread_stops *s);

#endif
