/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The table of members that gossip knows. It takes 14 bytes per member and supports lookup by
 * number and random choice. Only policy/gossip/ uses it.
 */
#ifndef MOSIX_POLICY_GOSSIP_MEMBERSHIP_H
#define MOSIX_POLICY_GOSSIP_MEMBERSHIP_H

#include "policy/gossip/gossip.h"
#include "policy/random.h"

enum member_flag {
	MEMBER_PRESENT = 1 << 0,
	MEMBER_KEPT = 1 << 1,  /* is never forgotten */
	MEMBER_TRIED = 1 << 2, /* was pinged once while UNKNOWN */
};

#define MEMBER_NO_SLOT UINT16_MAX

struct member {
	uint32_t incarnation;
	uint16_t pos;   /* index in order[] */
	uint16_t slot;  /* slot on the board */
	uint16_t heard; /* step of its last sign of life, or of its death */
	uint8_t state;  /* enum gossip_state */
	uint8_t flags;
};

struct members {
	struct member **pages;
	uint32_t page_count;
	uint16_t *order; /* node numbers: alive and suspect ones first, else unsorted */
	uint32_t count, alive;
	size_t size; /* of @order */
};

void members_done(struct members *ms);
/* Returns NULL if @node is not a member. */
struct member *members_find(const struct members *ms, uint32_t node);
/* Adds @node as UNKNOWN; returns NULL if out of memory. @node must be valid and not a member. */
struct member *members_add(struct members *ms, uint32_t node);
void members_remove(struct members *ms, uint32_t node);
void members_set_state(struct members *ms, struct member *m, enum gossip_state state);
/* Return a random member that is up (alive or suspect), or one that is not; 0 if there is none. */
uint32_t members_random_alive(const struct members *ms, struct random *r);
uint32_t members_random_other(const struct members *ms, struct random *r);

static inline bool member_is_up(const struct member *m)
{
	return m->state == GOSSIP_ALIVE || m->state == GOSSIP_SUSPECT;
}

/* Prefetches the member that members_find() is about to read. */
void members_prefetch(const struct members *ms, uint32_t node);

#endif
