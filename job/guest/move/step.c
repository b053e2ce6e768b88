/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives the guest's state machine (policy/handover/guest_machine.h). */
#include <assert.h>

#include "common/array.h"
#include "common/job_id.h"
#include "common/log.h"
#include "job/guest/guest.h"

static guest_action_fn *performers[GUEST_ACTIONS];

void guest_step_init(void)
{
	static guest_action_fn *const *const lists[] = {
		guest_job_actions,  guest_move_actions,        guest_source_actions,
		guest_save_actions, guest_destination_actions,
	};

	for (size_t action = GUEST_DO_NOTHING + 1; action < GUEST_ACTIONS; action++) {
		for (size_t i = 0; i < ARRAY_SIZE(lists) && !performers[action]; i++)
			performers[action] = lists[i][action];
		assert(performers[action]);
	}
}

void guest_step(struct guest *g, struct guest_event ev)
{
	static bool has_more_actions;
	struct guest_machine *m = &g->copy.machine;
	const enum guest_state before = m->state;
	const enum guest_action *action;

	assert(!has_more_actions);
	action = guest_machine_step(m, &ev);
	if (m->state != before)
		log_debug("Job %s: guest goes from %s to %s on \"%s\"", jobid_str(g->copy.job).s,
			  guest_state_name(before), guest_state_name(m->state),
			  guest_event_name(ev.kind));
	for (; *action != GUEST_DO_NOTHING; action++) {
		has_more_actions = action[1] != GUEST_DO_NOTHING;
		performers[*action](g, &ev);
	}
}
