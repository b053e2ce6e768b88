/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The structure of the guest's table. Only the machine, its checker and the generator of
 * handover.md include this; the guest includes guest_machine.h.
 */
#ifndef MOSIX_POLICY_HANDOVER_GUEST_TABLE_H
#define MOSIX_POLICY_HANDOVER_GUEST_TABLE_H

#include "policy/handover/guest_machine.h"

enum guest_guard {
	GUEST_IF_ANY,
	GUEST_IF_VALID,
	GUEST_IF_MOVING,     /* a move is under way, not a checkpoint */
	GUEST_IF_REPEATED,   /* the event repeats the decision on the last move */
	GUEST_IF_OTHER_MOVE, /* it does not name the move under way */
	GUEST_GUARDS,
};

#define GUEST_ROW_ACTIONS 5
#define GUEST_SAME GUEST_STATES /* as next state: keep the current one */

struct guest_row {
	uint32_t states; /* AT(state) | ... */
	uint64_t events; /* GOT(event) | ... */
	enum guest_guard guard;
	enum guest_state next;
	enum guest_action actions[GUEST_ROW_ACTIONS + 1]; /* ends at GUEST_DO_NOTHING */
};

/* (states, events, guard, next state, actions...) */
#define GUEST_ROW(in, on, check, to, ...)                 \
	{                                                 \
		(in), (on), GUEST_IF_##check, GUEST_##to, \
		{                                         \
			__VA_ARGS__                       \
		}                                         \
	}
#define AT(state) (UINT32_C(1) << GUEST_##state)
#define GOT(event) (UINT64_C(1) << GUEST_ON_##event)
#define DO(action) GUEST_DO_##action
#define ANYWHERE (AT(STATES) - 1)

struct guest_state_info {
	const char *name;
	enum handover_copy copy; /* as GuestHello reports it */
	bool frozen;
	const char *about; /* description for handover.md */
};

struct guest_table {
	const struct guest_state_info *states;
	const struct guest_row *rows; /* the first match applies; no match = ignored */
	size_t row_count;
};

const struct guest_table *guest_table(void);
/* Returns the row that matches @ev, or NULL. Changes nothing. */
const struct guest_row *guest_find_row(const struct guest_machine *m, const struct guest_event *ev);

#endif
