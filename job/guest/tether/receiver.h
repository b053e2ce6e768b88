/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes the calls that the tether holds from the kernel. Until a call is taken, a signal makes it
 * fail with EINTR, and on a busy node the job's children would run, and end, before the guest does.
 * So a real-time thread takes each call at once, and queues it for the event loop. That matters for
 * the calls that no shim repeats (doc/tether.md, "Signals").
 */
#ifndef MOSIX_JOB_GUEST_TETHER_RECEIVER_H
#define MOSIX_JOB_GUEST_TETHER_RECEIVER_H

#include <linux/seccomp.h>

struct receiver;

struct received {
	int listener;
	bool is_last; /* no call: its processes are gone, and the reader closes the listener */
	struct seccomp_notif call;
};

/* Starts the thread, which lasts as long as the process. Returns NULL if that fails. */
struct receiver *receiver_start(void);
/*
 * Starts the thread again in a successor, or returns false. Unless its call.pid is 0, @ret_doubtful
 * is a call that the old thread has taken, but perhaps not queued.
 */
bool receiver_restart(struct receiver *r, struct received *ret_doubtful);
/* Returns 0 or a negative errno. Keep @listener open until its last entry arrives. */
int receiver_add(const struct receiver *r, int listener);
/* Returns the descriptor that is readable while entries wait. */
int receiver_fd(const struct receiver *r);
/* Returns false if no entry waits. */
bool receiver_next(const struct receiver *r, struct received *ret);

#endif
