/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The structure of the table of a job's life. Only the machine and its checker include this. */
#ifndef MOSIX_POLICY_LIFE_TABLE_H
#define MOSIX_POLICY_LIFE_TABLE_H

#include <stddef.h>

#include "policy/life/life.h"

#define LIFE_ROW_ACTIONS 4
#define LIFE_SAME LIFE_STATES /* as next state: keep the current one */

struct life_row {
	uint32_t states; /* WHILE(state) | ... */
	uint64_t events; /* UPON(event) | ... */
	uint64_t guard;  /* IF(fact) | UNLESS(fact) | ..., or ALWAYS */
	enum life_state next;
	enum life_action actions[LIFE_ROW_ACTIONS + 1]; /* ends at LIFE_DO_NOTHING */
};

/* (states, events, guard, next state, actions...) */
#define LIFE_ROW(in, on, check, to, ...)        \
	{                                       \
		(in), (on), (check), LIFE_##to, \
		{                               \
			__VA_ARGS__             \
		}                               \
	}
#define WHILE(state) (UINT32_C(1) << LIFE_##state)
#define UPON(event) (UINT64_C(1) << LIFE_ON_##event)
#define IF(fact) ((uint64_t)LIFE_IF_##fact)
#define UNLESS(fact) ((uint64_t)LIFE_IF_##fact << 32)
#define ALWAYS 0
#define THEN(action) LIFE_DO_##action

struct life_state_info {
	const char *name;
	uint32_t traits;
};

struct life_table {
	const struct life_state_info *states;
	const struct life_row *rows; /* the first match applies; no match = ignored */
	size_t row_count;
};

const struct life_table *life_table(void);
/* Returns the row that matches, or NULL. */
const struct life_row *life_find_row(const struct life *l, enum life_event event, uint32_t facts);

#endif
