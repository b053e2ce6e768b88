/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the calls that the tether holds, until they are answered. A thread in such a call can
 * neither handle signals nor be frozen. So a move makes the call start again, and it then arrives
 * as a new one.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_CALL_QUEUE_H
#define MOSIX_JOB_GUEST_TETHER_CALL_QUEUE_H

#include <ev.h>
#include <linux/seccomp.h>

#include "job/guest/tether/deputy_calls.h"
#include "job/guest/tether/judge.h"

struct call {
	int listener;
	uint64_t id;     /* the kernel's */
	uint64_t serial; /* ours, for the judge and for home; never 0 */
	struct held_call what;
	uint64_t address; /* behind its instruction */
	struct call *prev, *next;

	/* These start zeroed, and are the owner's. */
	unsigned int tries;
	bool is_judged;
	struct verdict verdict;
	struct deputy_call for_deputy;
	struct socket_request *socket; /* or NULL; it is freed with the call */
	uint64_t fence;                /* for VERDICT_FLUSH */
	unsigned int round_trips; /* to the deputy, after which it goes on; 0: it wants a result */
	ev_tstamp asked_at;
};

/* The owner sets the first three fields, leaves the others zeroed, and may walk @calls. */
struct call_queue {
	void (*on_call)(void *arg, struct call *c, const struct seccomp_data *data);
	void (*on_change)(void *arg); /* after the event loop has taken an entry */
	void *arg;

	struct call *calls; /* oldest first */
	size_t count;
	uint64_t last_serial;
	struct receiver *receiver; /* NULL until the first listener */
	ev_io received;
};

/* Takes the @listener of a filter. Returns false, and closes it, without memory or threads. */
bool call_queue_listen(struct call_queue *q, int listener);
bool call_queue_has_listened(const struct call_queue *q);
/* Returns NULL if that call is over. */
struct call *call_queue_find(const struct call_queue *q, uint64_t serial);
bool call_is_waiting(const struct call *c);

/* Ends the wait of @c and frees it. Returns false if it was not waiting any more. */
bool call_queue_answer(struct call_queue *q, struct call *c, int64_t result, uint32_t flags);
/* Frees a call that waits no longer. */
void call_queue_forget(struct call_queue *q, struct call *c);
/* Frees the calls whose threads have been killed. */
void call_queue_prune(struct call_queue *q);
/* Makes all calls start again. */
void call_queue_restart(struct call_queue *q);
/* Goes on in a successor (standby.h), if it has listened. Returns 0 or -EAGAIN. */
int call_queue_take_over(struct call_queue *q);

#endif
