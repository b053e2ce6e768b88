/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The board holds the latest entries of other nodes in a ring of buckets, one per step of birth.
 * Finding the freshest or the oldest entry and replacing an entry thus take constant time. Only
 * policy/gossip/ uses it.
 */
#ifndef MOSIX_POLICY_GOSSIP_BOARD_H
#define MOSIX_POLICY_GOSSIP_BOARD_H

#include "policy/gossip/gossip.h"

#define BOARD_RING 256u       /* steps; older entries are dropped */
#define BOARD_NONE UINT16_MAX /* no slot */

struct board {
	struct gossip_entry *slots; /* facts.age_ms holds the time of birth in ms */
	uint16_t *next, *prev;      /* per slot: links in its bucket or the free list */
	uint8_t *bucket;            /* per slot */
	uint16_t heads[BOARD_RING];
	uint64_t used[BOARD_RING / 64]; /* one bit per non-empty bucket */
	uint16_t free;
	uint32_t count, size, max;
	uint32_t step_ms;
	int64_t now; /* the current step */
};

void board_init(struct board *b, uint32_t max, uint32_t step_ms, int64_t now_ms);
void board_done(struct board *b);
/*
 * Removes one expired entry and returns its slot, which is still readable. Returns BOARD_NONE if
 * none is left. Whenever time has passed, call it until it does.
 */
uint16_t board_advance(struct board *b, int64_t now_ms);
/*
 * Adds the entry of a node that has none, and returns its slot. A full board drops its oldest
 * entry; *ret_lost is that entry's node, else 0. Returns BOARD_NONE if @e is older than all others
 * or memory is short.
 */
uint16_t board_add(struct board *b, int64_t now_ms, const struct gossip_entry *e,
		   uint32_t *ret_lost);
/* Replaces the entry in @slot. */
void board_replace(struct board *b, int64_t now_ms, uint16_t slot, const struct gossip_entry *e);
void board_remove(struct board *b, uint16_t slot);
/* Copies the entry in @slot, with its age as of @now_ms. */
void board_read(const struct board *b, int64_t now_ms, uint16_t slot, struct gossip_entry *ret);
/* Returns the entry's age in ms. */
uint32_t board_age(const struct board *b, int64_t now_ms, uint16_t slot);
/*
 * Iterator from the freshest entry to the oldest, ordered by step. Initialise it to {0};
 * board_walk() returns BOARD_NONE at the end.
 */
struct board_walk {
	int64_t step;
	uint32_t seen;
	uint16_t next;
};
uint16_t board_walk(const struct board *b, struct board_walk *w);
/* Stores the slots of up to @max oldest entries in @ret, oldest first. Returns their number. */
uint32_t board_oldest(const struct board *b, uint16_t *ret, uint32_t max);

/* Prefetches an entry that is about to be read. */
static inline void board_prefetch(const struct board *b, uint16_t slot)
{
	if (slot != BOARD_NONE)
		__builtin_prefetch(&b->slots[slot]);
}

#endif
