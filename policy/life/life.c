/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the table of a job's life; see life.h. */
#include "policy/life/life.h"

#include "policy/life/table.h"

const struct life_row *life_find_row(const struct life *l, enum life_event event, uint32_t facts)
{
	const struct life_table *table = life_table();
	const uint32_t known = facts | (l->is_killed ? LIFE_IF_KILLED : 0);
	const uint64_t met = known | (uint64_t)~known << 32;

	for (size_t i = 0; i < table->row_count; i++) {
		const struct life_row *row = &table->rows[i];

		if (row->states >> l->state & 1 && row->events >> event & 1 && !(row->guard & ~met))
			return row;
	}
	return NULL;
}

const enum life_action *life_step(struct life *l, enum life_event event, uint32_t facts)
{
	const struct life_row *row = life_find_row(l, event, facts);

	if (!row)
		return NULL;
	l->is_killed |= event == LIFE_ON_KILL;
	if (row->next != LIFE_SAME)
		l->state = row->next;
	return row->actions;
}

bool life_accepts(const struct life *l, enum life_event event, uint32_t facts)
{
	return life_find_row(l, event, facts);
}

void life_set_freeze(struct life *l, enum life_freeze reason, bool on)
{
	l->freezes = (uint8_t)(on ? l->freezes | reason : l->freezes & ~reason);
}

bool life_has(const struct life *l, uint32_t traits)
{
	return life_table()->states[l->state].traits & traits;
}

const char *life_state_name(enum life_state state)
{
	return life_table()->states[state].name;
}
