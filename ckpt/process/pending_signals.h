/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads which signals wait for a job's threads, and sends signals to another copy of them. */
#ifndef MOSIX_CKPT_PROCESS_PENDING_SIGNALS_H
#define MOSIX_CKPT_PROCESS_PENDING_SIGNALS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define PENDING_SIGNALS_MAX 32768 /* so many fit into a message */

/* Signal n is bit n - 1. */
struct pending_masks {
	uint64_t of_thread, of_process;
};

/* Both masks are empty if the thread is gone. */
struct pending_masks pending_signals_of(pid_t tid);
bool pending_signals_have_kill(pid_t tid);
/* Returns a number that changes if a thread in @cgroup gets a signal that it lacks, or ends. */
uint64_t pending_signals_digest(const char *cgroup);

/* Messages carry these as they are. */
struct pending_signal {
	int32_t tid; /* in the job */
	int16_t number;
	int16_t code;   /* SI_USER or SI_QUEUE for its process, or SI_TKILL for the thread */
	uint64_t value; /* of SI_QUEUE */
};

struct pending_signals {
	struct pending_signal *list;
	size_t count, capacity;
};

void pending_signals_done(struct pending_signals *s);
/* Sends those of the signals that are for process @pid or its threads. The caller is the sender. */
void pending_signals_send(const struct pending_signals *s, pid_t pid);

#endif
