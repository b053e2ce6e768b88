/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The CPUs and the memory of one node, as the queue sees them. The room decides which home's wish
 * is next, and never grants the same room twice. The code is pure; daemon/queue/ and mosix-sim
 * call it.
 *
 * After any changes, and once a second, call room_decide() until it returns false.
 */
#ifndef MOSIX_POLICY_QUEUE_ROOM_H
#define MOSIX_POLICY_QUEUE_ROOM_H

#include <stddef.h>

#include "policy/balance/facts.h"
#include "policy/queue/cards.h"

struct room;

/* A job on this node, whether it has come through the queue or not. */
struct holder {
	uint64_t job;
	struct need need;
	uint32_t demand;     /* runnable tasks in 1/1000; they count if need.cpus is 0 */
	uint32_t memory_mib; /* resident */
	uint32_t here_ms;
	bool can_move, can_park;
	bool is_leaving; /* it is moving or being parked */
};

struct room_view {
	int64_t now_ms;
	const struct node_facts *self;  /* for its number, CPUs, flags and classes */
	const struct node_facts *nodes; /* to which holders might move */
	size_t node_count;
	uint32_t owner_tasks;     /* runnable outside of jobs and MOSIX, in 1/1000 */
	uint32_t guest_places;    /* how many more jobs of other homes may come */
	uint32_t memory_mib;      /* that all jobs together may have */
	uint32_t free_memory_mib; /* after all that holders have or have declared; before grants */
	const struct holder *holders;
	size_t holder_count;
	const struct cards *cards; /* or NULL */
	uint64_t held_cards;       /* that a process of a job may still have open */
};

struct room_action {
	enum { ROOM_GRANT, ROOM_PARK, ROOM_MOVE } kind;
	uint32_t node;      /* the home that gets @grant, or the target of the move */
	struct grant grant; /* for ROOM_PARK and ROOM_MOVE only its job, which needs the room */
	uint64_t holder;    /* to park or move; if that fails, the room tries again later */
};

/* Returns NULL if out of memory. Serials count on from @first_serial. */
struct room *room_new(uint64_t first_serial);
struct room *room_free(struct room *r); /* returns NULL */

/* Replaces the wishes of @home, which may hold any numbers. Returns 0 or -ENOMEM. */
int room_set_wishes(struct room *r, int64_t now_ms, uint32_t home, const struct wish *wishes,
		    size_t count);
/* Drops the wishes and grants of a home whose link is gone. */
void room_forget_home(struct room *r, uint32_t home);
/* Ends a grant: @home has declined it, or its job becomes a holder. False if there was none. */
bool room_release(struct room *r, uint32_t home, uint64_t serial);
/* Returns the GPUs of that grant; or, if there is none, free ones for @need; or 0. */
uint64_t room_cards(const struct room *r, const struct room_view *v, uint32_t home, uint64_t serial,
		    const struct need *need);
/* True if there are neither wishes nor grants; room_decide() need not be called then. */
bool room_is_idle(const struct room *r);
uint32_t room_granted_mib(const struct room *r);

bool room_decide(struct room *r, const struct room_view *v, struct room_action *ret);
/* True if a job without a grant may come, and would take no room that is granted or gathered. */
bool room_admits(struct room *r, const struct room_view *v, const struct need *need);
struct room_report room_report(struct room *r, const struct room_view *v);

#endif
