/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches the gaps between the blocks for PIDs that are not spent; see pid_blocks.h. */
#include "policy/pid_blocks.h"

#include <string.h>
#include <sys/param.h>

/* Sizes count eighths of a block. A job uses seven of them. */
#define EIGHTH_WANTED_MIN 8u
#define EIGHTH_MIN 2u
#define UNKNOWN_SPENT 1024u /* assumed for a job that was lost */
#define MARGINS 3

struct search {
	const struct pid_history *history;
	const struct pid_view *view;
	struct pid_block margins[MARGINS]; /* about the PIDs that others give out now */
	uint32_t eighth;                   /* of the block */
	uint32_t fresh;                    /* PIDs from its start that must not be spent */
};

/* Returns the first PID from @pid on that is spent, or is not; or @end if none lies below that. */
static uint32_t find_pid(const struct pid_history *h, uint32_t pid, uint32_t end, bool is_spent)
{
	for (; pid < end; pid = (pid | 63) + 1) {
		const uint64_t word = h->spent[pid / 64];
		const uint64_t hits = (is_spent ? word : ~word) >> pid % 64;

		if (hits)
			return MIN(pid + (uint32_t)__builtin_ctzll(hits), end);
	}
	return end;
}

/* Returns the highest PID in @b that belongs to a margin or to a process of home, or 0. */
static uint32_t find_obstacle(const struct search *s, struct pid_block b)
{
	for (const struct pid_block *m = s->margins; m < s->margins + MARGINS; m++)
		if (m->count && m->first < b.first + b.count && b.first < m->first + m->count)
			return m->first + m->count - 1;
	return s->view->last_process(s->view->arg, b);
}

/* Finds a block from @low up to @high whose job starts at @from or above. */
static bool search_gap(const struct search *s, uint32_t low, uint32_t high, uint32_t from,
		       struct pid_block *ret)
{
	uint32_t start = MAX(from, low + s->eighth);

	for (;;) {
		uint32_t spent, obstacle;

		start = find_pid(s->history, start, high, false);
		if (start + 7 * s->eighth > high)
			return false;
		spent = find_pid(s->history, start, start + s->fresh, true);
		if (spent < start + s->fresh) {
			start = spent;
			continue;
		}
		*ret = (struct pid_block){start - s->eighth, 8 * s->eighth};
		obstacle = find_obstacle(s, *ret);
		if (!obstacle)
			return true;
		start = obstacle + 1 + s->eighth;
	}
}

static bool search_from(const struct search *s, uint32_t from, struct pid_block *ret)
{
	const struct pid_view *v = s->view;
	uint32_t low = v->min;

	for (const struct pid_block *b = v->held; b < v->held + v->held_count; b++) {
		if (search_gap(s, low, MIN(b->first, v->max), from, ret))
			return true;
		low = MAX(low, b->first + b->count);
	}
	return search_gap(s, low, v->max, from, ret);
}

static bool search_round(const struct search *s, struct pid_block *ret)
{
	return search_from(s, (uint32_t)(s->history->cursor % PID_LIMIT), ret) ||
	       search_from(s, 0, ret);
}

/* Takes a smaller block if need be. Rather than a tiny one, it takes one with spent PIDs later on.
 */
static bool search_sizes(struct search *s, uint32_t wanted, struct pid_block *ret)
{
	const uint32_t fair = wanted / 8;

	for (uint32_t eighth = wanted; eighth >= EIGHTH_MIN; eighth /= 2) {
		s->eighth = MAX(eighth, fair);
		s->fresh = 7 * eighth;
		if (search_round(s, ret))
			return true;
	}
	for (s->eighth = fair / 2; s->eighth >= EIGHTH_MIN; s->eighth /= 2) {
		s->fresh = 7 * s->eighth;
		if (search_round(s, ret))
			return true;
	}
	return false;
}

/*
 * Keeps clear of the PIDs that home has just used or will soon use, which may wrap around. The
 * caller counts elsewhere if it is a process of another job.
 */
static void set_margins(struct search *s)
{
	const struct pid_view *v = s->view;
	const uint32_t behind = v->max / 16, count = behind + v->max / 4;
	const uint32_t first = (v->home_last % v->max + v->max - behind) % v->max;

	s->margins[0] = (struct pid_block){first, count};
	if (first + count > v->max)
		s->margins[1] = (struct pid_block){0, first + count - v->max};
	if (v->caller && v->caller < v->max)
		s->margins[2] = (struct pid_block){v->caller - MIN(v->caller, behind / 2), behind};
}

bool pid_blocks_choose(struct pid_history *h, const struct pid_view *v, struct pid_block *ret)
{
	/* Blocks shrink as jobs get more, just so fast that there is room for thousands. */
	const uint32_t wanted =
		MAX((uint32_t)(v->max / 8 / (32 + 12 * v->held_count)), EIGHTH_WANTED_MIN);
	struct search s = {.history = h, .view = v};
	bool found;

	set_margins(&s);
	found = search_sizes(&s, wanted, ret);
	if (!found) {
		memset(h->spent, 0, sizeof(h->spent));
		found = search_sizes(&s, wanted, ret);
	}
	if (!found) {
		memset(s.margins, 0, sizeof(s.margins));
		found = search_sizes(&s, wanted, ret);
	}
	if (!found) {
		const uint32_t count = 8 * wanted;

		*ret = (struct pid_block){
			v->min + (uint32_t)((h->cursor + count) % (v->max - v->min - count)),
			count};
	}
	/* If this job ends before the next one starts, that one goes on behind its last PID. */
	h->cursor = pid_block_start(*ret);
	return found;
}

void pid_blocks_spend(struct pid_history *h, struct pid_block b, uint32_t last)
{
	uint32_t pid = pid_block_start(b), end = MIN(last, PID_LIMIT - 1) + 1;

	/* Nobody knows, or the job's PIDs have come round, or its node has too few for the block.
	 */
	if (end < pid) {
		end = MIN(pid + MIN(UNKNOWN_SPENT, b.count / 8), PID_LIMIT);
		if (h->cursor == pid)
			h->cursor = b.first + b.count;
	}
	for (; pid < end; pid++)
		h->spent[pid / 64] |= UINT64_C(1) << pid % 64;
}
