/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up the hand-over table of a role, and names its states for logs. */
#include <assert.h>

#include "policy/handover/table.h"

const struct handover_table *handover_table(enum handover_role role)
{
	switch (role) {
	case HANDOVER_ARBITER:
		return &handover_arbiter_table;
	case HANDOVER_SOURCE:
		return &handover_source_table;
	case HANDOVER_DESTINATION:
		return &handover_destination_table;
	}
	assert(!"a role");
	return NULL;
}

const char *handover_role_name(enum handover_role role)
{
	return handover_table(role)->name;
}

const char *handover_state_name(enum handover_role role, unsigned int state)
{
	const struct handover_table *table = handover_table(role);

	return state < table->state_count ? table->states[state].name : "?";
}
