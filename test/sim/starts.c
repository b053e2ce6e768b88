/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A model of starts that is small enough for a complete search; see starts.h. */
#include "test/sim/starts.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "policy/reconcile.h"

enum { NODES = 2, FAULTS = 4, LINE = 4 };
enum message { START = 1, ACK, LIST_WITHOUT, LIST_WITH, EXITED };
enum outcome { STARTING, DONE, NEVER_RAN, GIVEN_UP };
enum flaw { NO_FLAW, SAME_LINK, ANY_JOURNAL, OLD_LINK, FORGETS_END, LATE_RECORD, FLAWS };

static const char *const flaw_names[FLAWS] = {
	[SAME_LINK] = "a list counts although it is older than the start",
	[ANY_JOURNAL] = "a list counts although the node has lost its journal",
	[OLD_LINK] = "a node reads an old link after it has sent its list",
	[FORGETS_END] = "a node forgets a copy before home has acknowledged its end",
	[LATE_RECORD] = "home does not record the node's journal before the start",
};

struct start_world {
	uint8_t faults, runs, has_rebooted;
	/* Home's record, and what its daemon knows besides. */
	uint8_t outcome, node, recorded_journal;
	uint8_t is_due, has_arguments, sent_epoch, sent_journal;
	struct start_node {
		uint8_t is_linked, epoch, journal, seen_journal;
		uint8_t has_copy, has_ended;
		uint8_t old_start; /* on a link that home has given up */
		uint8_t down[LINE], up[LINE];
	} nodes[NODES];
};

static enum flaw flaw;
static const char *violation;

static void push(const struct start_node *n, uint8_t line[LINE], enum message m)
{
	const size_t count = strnlen((char *)line, LINE);

	if (n->is_linked && count == LINE)
		violation = "a line of the model is too short";
	else if (n->is_linked)
		line[count] = (uint8_t)m;
}

static enum message pop(uint8_t line[LINE])
{
	const enum message m = line[0];

	memmove(line, line + 1, LINE - 1);
	line[LINE - 1] = 0;
	return m;
}

static void take_start(struct start_world *w, struct start_node *n)
{
	w->runs = (uint8_t)(w->runs + !n->has_copy);
	n->has_copy = true;
}

static void drop_link(struct start_node *n)
{
	n->old_start |= memchr(n->down, START, LINE) != NULL;
	n->is_linked = false;
	memset(n->down, 0, LINE);
	memset(n->up, 0, LINE);
}

static void on_missing(struct start_world *w, const struct start_node *n)
{
	const enum reconcile_start verdict = reconcile_start(
		(struct reconcile_path){flaw == SAME_LINK ? 0 : w->sent_epoch,
					flaw == ANY_JOURNAL ? n->seen_journal : w->sent_journal},
		(struct reconcile_path){n->epoch, n->seen_journal});

	if (verdict == RECONCILE_START_UNKNOWN)
		w->outcome = GIVEN_UP;
	else if (verdict == RECONCILE_START_LOST && w->has_arguments)
		w->is_due = true;
	else if (verdict == RECONCILE_START_LOST)
		w->outcome = NEVER_RAN;
}

/* ------------------------------------------------- actions, which return false if impossible */

static bool send_start(struct start_world *w, struct start_node *n)
{
	if (!w->is_due || !n->is_linked)
		return false;
	w->is_due = false;
	w->node = (uint8_t)(n - w->nodes);
	w->sent_epoch = n->epoch;
	w->sent_journal = n->seen_journal;
	w->recorded_journal = flaw == LATE_RECORD ? 0 : n->seen_journal;
	push(n, n->down, START);
	return true;
}

static bool read_at_home(struct start_world *w, struct start_node *n)
{
	const enum message m = pop(n->up);
	const bool is_awaited = w->outcome == STARTING && !w->is_due && n == &w->nodes[w->node];

	if (m == EXITED && is_awaited)
		w->outcome = DONE;
	if (m == EXITED)
		push(n, n->down, ACK);
	if (m == LIST_WITHOUT && is_awaited)
		on_missing(w, n);
	return m;
}

static bool read_at_node(struct start_world *w, struct start_node *n)
{
	const enum message m = pop(n->down);

	if (m == START)
		take_start(w, n);
	if (m == ACK && n->has_ended)
		n->has_copy = n->has_ended = false;
	return m;
}

static bool end_copy(struct start_world *w, struct start_node *n)
{
	if (!n->has_copy || n->has_ended)
		return false;
	n->has_copy = n->has_ended = flaw != FORGETS_END;
	push(n, n->up, EXITED);
	return true;
}

static bool connect_node(struct start_world *w, struct start_node *n)
{
	if (n->is_linked)
		return false;
	n->is_linked = true;
	n->epoch++;
	n->seen_journal = n->journal;
	n->old_start &= flaw == OLD_LINK;
	if (n->has_ended)
		push(n, n->up, EXITED);
	else
		push(n, n->up, n->has_copy ? LIST_WITH : LIST_WITHOUT);
	return true;
}

/* A node that has hung reads what came before the link was given up. */
static bool read_old_link(struct start_world *w, struct start_node *n)
{
	if (!n->old_start)
		return false;
	n->old_start = false;
	take_start(w, n);
	return true;
}

static bool cut_link(struct start_world *w, struct start_node *n)
{
	if (!n->is_linked || w->faults == FAULTS)
		return false;
	w->faults++;
	drop_link(n);
	return true;
}

static bool reboot_node(struct start_world *w, struct start_node *n)
{
	if (!cut_link(w, n))
		return false;
	w->has_rebooted = true;
	n->journal++;
	n->has_copy = n->has_ended = n->old_start = false;
	return true;
}

/* The record has no arguments. A daemon that has sent nothing refuses the job. */
static bool kill_home(struct start_world *w, struct start_node *n)
{
	if (n != w->nodes || w->faults == FAULTS)
		return false;
	w->faults++;
	for (size_t i = 0; i < NODES; i++)
		drop_link(&w->nodes[i]);
	if (w->is_due)
		w->outcome = NEVER_RAN;
	w->is_due = w->has_arguments = false;
	w->sent_epoch = UINT8_MAX;
	w->sent_journal = w->recorded_journal;
	return true;
}

/* ---------------------------------------------------------------------------- the search */

#define PROGRESS_ACTIONS 6 /* the others are faults */
static bool (*const actions[])(struct start_world *w, struct start_node *n) = {
	send_start,    read_at_home, read_at_node, end_copy, connect_node,
	read_old_link, cut_link,     reboot_node,  kill_home};

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct start_world));
}

static void judge(const struct start_world *w, bool is_at_rest)
{
	if (w->runs > 1)
		violation = "the job runs twice";
	else if (w->outcome == NEVER_RAN && w->runs)
		violation = "home says that the job has not run, but it has";
	else if (w->outcome == GIVEN_UP && !w->has_rebooted)
		violation = "the job is lost although no node was rebooted";
	else if (w->outcome == STARTING && is_at_rest)
		violation = "the start never ends";
}

/* Returns the number of new states. */
static size_t search(void **seen, const struct start_world *w)
{
	struct start_world *copy;
	bool is_at_rest = true;
	size_t count = 1;

	if (violation || tfind(w, seen, compare))
		return 0;
	copy = malloc(sizeof(*copy));
	if (!copy || !tsearch(memcpy(copy, w, sizeof(*w)), seen, compare))
		abort();
	for (size_t i = 0; i < NODES * ARRAY_SIZE(actions); i++) {
		struct start_world next = *w;

		if (!actions[i / NODES](&next, &next.nodes[i % NODES]))
			continue;
		is_at_rest &= i / NODES >= PROGRESS_ACTIONS;
		count += search(seen, &next);
	}
	judge(w, is_at_rest);
	return count;
}

int starts_check(void)
{
	const struct start_world first = {
		.is_due = true, .has_arguments = true, .nodes = {{.journal = 1}, {.journal = 1}}};
	int r = 0;

	for (flaw = NO_FLAW; flaw < FLAWS; flaw++) {
		void *seen = NULL;
		size_t states;
		bool ok;

		violation = NULL;
		states = search(&seen, &first);
		tdestroy(seen, free);
		ok = (flaw != NO_FLAW) == (violation != NULL);
		printf("%s %d - %s: %s, in %zu states\n", ok ? "ok" : "not ok", flaw + 1,
		       flaw ? flaw_names[flaw] : "starts", violation ? violation : "no violation",
		       states);
		r |= !ok;
	}
	printf("1..%d\n", FLAWS);
	return r;
}
