/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a node with swap from thrashing (doc/scheduling.md). Jobs may use the swap while that does
 * no harm. Once the node waits for it, the jobs that do not fit into memory take turns: they are
 * frozen, and the kernel swaps them out.
 *
 * The code is pure. Call swapping_decide() before each shortage_decide(), with the same tenants.
 */
#ifndef MOSIX_POLICY_MEMORY_SWAPPING_H
#define MOSIX_POLICY_MEMORY_SWAPPING_H

#include "policy/memory/shortage.h"

struct swap_view {
	uint32_t ram_mib;        /* that is free, with the page cache */
	uint32_t used_percent;   /* of the swap */
	uint64_t swapped_in_kib; /* since the boot */
	uint32_t stalled; /* time in which something waits for memory, in 1/1000; 0: unknown */
};

/* The policy keeps this state of the node between decisions. It starts zeroed. */
struct swapping {
	uint64_t swapped_in_kib;
	int64_t counted_ms, turned_ms;
	bool is_thrashing, has_thrashed;
};

/* Returns the swap that jobs may count on. systemd-oomd starts to kill at nine tenths. */
uint32_t swapping_usable_mib(uint32_t total_mib, uint32_t free_mib);
/* Sets `awaits_turn` of each tenant. */
void swapping_decide(struct swapping *s, const struct shortage_view *v, const struct swap_view *w);
/* Returns the memory above which jobs must swap their own pages, or 0 if they need not. */
uint64_t swapping_ceiling_mib(const struct swapping *s, const struct shortage_view *v,
			      const struct swap_view *w);

#endif
