/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the guest's table, and names its states and events; see guest_machine.h. */
#include "policy/handover/guest_machine.h"

#include <assert.h>

#include "policy/handover/guest_table.h"

#define NAMES_MOVE (GOT(PREPARE) | GOT(BEGIN) | GOT(COMMIT) | GOT(ABORT))

static bool is_guard_met(enum guest_guard guard, const struct guest_machine *m,
			 const struct guest_event *ev)
{
	switch (guard) {
	case GUEST_IF_VALID:
		return ev->valid && ev->move;
	case GUEST_IF_MOVING:
		return m->move;
	case GUEST_IF_REPEATED:
		return !m->move && ev->move == m->last_move &&
		       (ev->kind == GUEST_ON_COMMIT) == m->last_committed;
	case GUEST_IF_OTHER_MOVE:
		return !m->move || ev->move != m->move || ev->gen != m->gen;
	case GUEST_IF_ANY:
	case GUEST_GUARDS:
		break;
	}
	return true;
}

const struct guest_row *guest_find_row(const struct guest_machine *m, const struct guest_event *ev)
{
	const struct guest_table *table = guest_table();

	for (size_t i = 0; i < table->row_count; i++) {
		const struct guest_row *row = &table->rows[i];

		if (row->states >> m->state & 1 && row->events >> ev->kind & 1 &&
		    is_guard_met(row->guard, m, ev))
			return row;
	}
	return NULL;
}

const enum guest_action *guest_machine_step(struct guest_machine *m, struct guest_event *ev)
{
	static const enum guest_action nothing = GUEST_DO_NOTHING;
	const struct guest_row *row = guest_find_row(m, ev);

	assert(row || ev->kind < GUEST_ON_FAILED);
	if (!(NAMES_MOVE >> ev->kind & 1)) {
		ev->move = m->move;
		ev->gen = m->gen;
	}
	if (!row)
		return &nothing;
	if (row->next == GUEST_SAME)
		return row->actions;

	if (row->next == GUEST_GONE)
		m->gone_from = m->state;
	if (row->next == GUEST_RUNNING && m->move) {
		m->last_move = m->move;
		m->last_committed = ev->kind == GUEST_ON_COMMIT;
	}
	m->move = row->next == GUEST_RUNNING ? 0 : ev->move;
	m->gen = ev->gen;
	m->state = row->next;
	return row->actions;
}

enum handover_copy guest_machine_copy(const struct guest_machine *m)
{
	return guest_table()->states[m->state == GUEST_GONE ? m->gone_from : m->state].copy;
}

bool guest_machine_is_frozen(const struct guest_machine *m)
{
	return guest_table()->states[m->state].frozen;
}

const char *guest_state_name(enum guest_state state)
{
	return guest_table()->states[state].name;
}

const char *guest_event_name(enum guest_event_kind kind)
{
	static const char *const names[GUEST_EVENTS] = {
		[GUEST_ON_PREPARE] = "MovePrepare",
		[GUEST_ON_BEGIN] = "MoveBegin",
		[GUEST_ON_COMMIT] = "MoveDecision(commit)",
		[GUEST_ON_ABORT] = "MoveDecision(abort)",
		[GUEST_ON_LOAD] = "start from a checkpoint",
		[GUEST_ON_SAVE] = "checkpoint requested",
		[GUEST_ON_CANCEL] = "checkpoint cancelled",
		[GUEST_ON_STORED] = "checkpoint stored",
		[GUEST_ON_SIGKILL] = "SIGKILL",
		[GUEST_ON_LEASE_LOST] = "lease lost",
		[GUEST_ON_INIT_GONE] = "init gone",
		[GUEST_ON_FAMILY_ORDER] = "the family goes on",
		[GUEST_ON_WORKER_READY] = "worker ready",
		[GUEST_ON_PAUSE] = "pause",
		[GUEST_ON_GO_ON] = "go on",
		[GUEST_ON_COPIED] = "memory copied",
		[GUEST_ON_DUMPED] = "dumped",
		[GUEST_ON_WORKER_ENDED] = "worker ended",
		[GUEST_ON_WORKER_DIED] = "worker died",
		[GUEST_ON_FAILED] = "step failed",
		[GUEST_ON_STARTED] = "program started",
		[GUEST_ON_EXITED] = "job ended",
		[GUEST_ON_STORE_STARTED] = "mosix-store started",
		[GUEST_ON_MOVABLE] = "no obstacle",
		[GUEST_ON_BAD_MOMENT] = "bad moment",
		[GUEST_ON_TIMER] = "timer",
		[GUEST_ON_PACKED] = "state packed",
		[GUEST_ON_PARKED] = "image on disk",
		[GUEST_ON_RESTORED] = "restored",
		[GUEST_ON_FAMILY_STEP] = "step of a family",
		[GUEST_ON_KILLED] = "copy killed",
		[GUEST_ON_SURVIVED] = "copy not killed",
	};

	return names[kind];
}
