/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which jobs of a node stop, go on or are parked when memory runs out (doc/scheduling.md).
 * The code is pure; daemon/memory/guard.c measures and acts.
 *
 * Read the node's free memory after each shortage_pause_ms(). While shortage_is_near(), or a job
 * is frozen, also measure the jobs, call shortage_decide() and carry out each tenant's action.
 * Afterwards start again with zeroed structs.
 */
#ifndef MOSIX_POLICY_MEMORY_SHORTAGE_H
#define MOSIX_POLICY_MEMORY_SHORTAGE_H

#include <stddef.h>
#include <stdint.h>

#include "policy/queue/wish.h"

#define SHORTAGE_GROWTH_MIB 4u /* a smaller change of memory is noise */
#define SHORTAGE_SMALL_MIB 16u /* a smaller job may grow, and is not worth parking */

enum tenant_state {
	TENANT_RUNS,
	TENANT_FROZEN,
	TENANT_LEADS,     /* it may grow down to the floor */
	TENANT_UNBOUNDED, /* nothing more can be done for it: it may take all that is left */
};

enum tenant_action { TENANT_KEEP, TENANT_FREEZE, TENANT_THAW, TENANT_PARK };

/* A job on the node. */
struct tenant {
	/* The caller sets these before each decision. */
	struct need need;
	uint32_t size_mib;
	uint32_t swapped_mib;   /* of that */
	uint32_t elsewhere_mib; /* all memory of the largest other node that would take it */
	bool is_busy;           /* it has used the CPU or the swap since the last decision */
	bool is_held;           /* it is frozen for another reason */
	bool is_leaving;        /* it is moving, or being saved */
	bool can_park;

	/* It sets these once; then they belong to the policy. */
	enum tenant_state state;
	uint32_t base_mib; /* the size from which growth counts */
	int64_t busy_ms, frozen_ms;

	/* These start zeroed, and belong to swapping.h. */
	bool awaits_turn; /* it is to be frozen, whatever its state, so that others fit */
	bool is_seen;
	int64_t turn_ms;       /* when it was last the first of those that run */
	int64_t keeps_turn_ms; /* until when it goes before more urgent jobs */
	struct {
		int64_t since_ms;  /* the present span has begun */
		uint32_t from_mib; /* the size then */
		uint32_t last_mib; /* in the span before */
	} growth;

	enum tenant_action action;
	uint32_t resume_mib; /* with TENANT_PARK: what must be free where it resumes */
};

struct shortage_view {
	int64_t now_ms;
	uint32_t total_mib, reserve_mib;
	uint32_t free_mib;   /* before the kernel kills; includes page cache and usable swap */
	uint32_t coming_mib; /* of that, what jobs will take that are moving here or resuming */
	struct tenant *const *tenants;
	size_t count;
};

/* The policy keeps this state of the node between decisions. */
struct shortage {
	uint64_t room_mib;      /* that the jobs had or could get at the last decision */
	uint64_t most_room_mib; /* likewise, at any decision */
	int64_t grew_ms, thawed_ms, left_ms;
	bool stops_all; /* until the next thaw, even jobs that do not grow are frozen */
};

/* Returns how long jobs on @cpus CPUs need at least to make @free_mib critical. */
uint32_t shortage_pause_ms(uint32_t total_mib, uint32_t free_mib, uint32_t cpus);
bool shortage_is_near(uint32_t total_mib, uint32_t free_mib);
/* Returns the free memory that jobs leave to the programs that move and save them. */
uint32_t shortage_floor_mib(uint32_t total_mib);
/* Is positive if @a is more urgent than @b. A priority counts only among one user's jobs. */
int shortage_compare_urgency(const struct tenant *a, const struct tenant *b);
/* Sets the action and the state of each tenant. */
void shortage_decide(struct shortage *s, const struct shortage_view *v);

#endif
