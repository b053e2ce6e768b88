/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mirrors daemon/moves/split.c and job/guest/family/splitter.c; see split.h. */
#include "test/sim/split.h"

#include <stdio.h>

#include "test/sim/mutants.h"

enum { HOME, TARGET };

void split_init(struct world *w)
{
	world_init(w, HOME, HOME, false);
	w->nodes[HOME].copies[0] = (struct copy){
		.body = BODY_THAWED,
		.guest = {.state = GUEST_STARTING, .work = WORK_BORROW},
		.gen = 1,
		.connected = 1,
		.view = HANDOVER_COPY_STARTING,
		.loan = BODY_THAWED,
	};
	w->split = (struct split){.root = ROOT_ASKING, .is_starting = 1, .has_target = 1};
}

static const struct copy *find_borrower(const struct world *w)
{
	const struct copy *c = &w->nodes[HOME].copies[0];

	return c->loan ? c : NULL;
}

static bool is_program_running(const struct world *w)
{
	const struct split *s = &w->split;

	return s->process == PROCESS_PROGRAM && (s->root == ROOT_DONE || !s->is_frozen);
}

static struct split_facts facts_of(const struct world *w)
{
	const struct split *s = &w->split;

	if (w->journal.gen == 0 && !w->arbiter.on && (s->is_forgotten || w->must_end))
		return (struct split_facts){0};
	return (struct split_facts){
		.is_recorded = true,
		.has_moved = s->has_moved,
		.is_borrowed = find_borrower(w),
		.is_starting = s->is_starting,
		.is_moving = w->arbiter.on,
		.has_ended = w->journal.gen == 0,
		.has_target = s->has_target,
	};
}

bool split_ask(struct world *w)
{
	struct split *s = &w->split;
	enum split_step step;

	if (s->root != ROOT_ASKING || s->result != SPLIT_WAIT)
		return false;
	step = mutant_split_step(facts_of(w));
	switch (step) {
	case SPLIT_WAIT:
		return false;
	case SPLIT_MOVE:
		s->has_target = 0;
		if (home_can_move(w, TARGET))
			home_start(w, TARGET);
		break;
	case SPLIT_GIVE_UP:
		if (s->is_given_up)
			return false;
		s->is_given_up = 1;
		w->excused = 1;
		send_to_node(w, w->journal.node,
			     (struct sim_msg){.kind = SIM_KILL, .gen = w->journal.gen});
		break;
	case SPLIT_STAYS:
	case SPLIT_LEFT:
		s->is_forgotten |= step == SPLIT_STAYS || mutant_has(FLAW_FORGETS_LEAVER);
		s->result = (uint8_t)step;
		break;
	}
	return true;
}

static void convert(struct world *w)
{
	const struct copy *c = find_borrower(w);

	if (w->split.process != PROCESS_PROGRAM)
		return;
	if (c && c->guest.worker == WORKER_HOLDS_JOB)
		sim_complain("the root converts a process that criu still holds");
	if (!mutant_has(FLAW_ROOT_ONLY_THAWS))
		w->split.process = PROCESS_DEPUTY;
}

bool split_root_step(struct world *w)
{
	struct split *s = &w->split;

	if (s->result != SPLIT_WAIT) {
		s->root = s->result == SPLIT_LEFT ? ROOT_CONVERTING : ROOT_RELEASING;
		s->result = SPLIT_WAIT;
	} else if (s->root == ROOT_CONVERTING) {
		convert(w);
		s->root = ROOT_RELEASING;
	} else if (s->root == ROOT_RELEASING) {
		s->root = ROOT_DONE;
	} else {
		return false;
	}
	return true;
}

static void observe_home(struct world *w)
{
	const struct copy *c = find_borrower(w);
	struct split *s = &w->split;

	/* Home forgets a job at once if its start fails. */
	s->is_forgotten |= s->is_starting && w->journal.gen == 0;
	if (w->journal.gen == 0 || (c && c->view == HANDOVER_COPY_RUNNING))
		s->is_starting = 0;
	if (w->nodes[HOME].up)
		return;
	s->has_target = 0;
	s->result = SPLIT_WAIT;
	if (s->root == ROOT_ASKING && mutant_has(FLAW_ROOT_IS_IMPATIENT))
		s->root = ROOT_RELEASING;
}

void split_observe(struct world *w)
{
	const struct copy *borrower = find_borrower(w);
	struct split *s = &w->split;

	observe_home(w);
	if (borrower)
		s->is_frozen = borrower->loan == BODY_FROZEN;
	else if (mutant_has(FLAW_GUEST_THAWS))
		s->is_frozen = 0;
	if (w->must_end || (!borrower && mutant_has(FLAW_GUEST_KILLS)))
		s->process = PROCESS_DEAD;
	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		struct copy *c = &w->nodes[i / SLOTS].copies[i % SLOTS];

		if (c->gen < 2)
			continue;
		c->is_outdated |= is_program_running(w) && (c->got || guest_matters(c));
		s->has_run_away |= c->body == BODY_THAWED;
	}
}

void split_judge_state(const struct world *w)
{
	const struct split *s = &w->split;
	bool has_copy = false;

	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		const struct copy *c = &w->nodes[i / SLOTS].copies[i % SLOTS];

		if (c->gen < 2)
			continue;
		has_copy |= guest_matters(c);
		if (c->body == BODY_THAWED && is_program_running(w))
			sim_complain("the process runs beside its copy");
		if (c->body == BODY_THAWED && c->is_outdated)
			sim_complain("a copy repeats what the process has done");
	}
	if (s->has_run_away && is_program_running(w))
		sim_complain("the process repeats what its copy has done");
	if (w->must_end)
		return;
	if (s->process == PROCESS_DEAD)
		sim_complain("the split kills the process");
	if (s->process == PROCESS_DEPUTY && !s->has_moved)
		sim_complain("the process becomes a deputy without a commit");
	if (s->has_moved && !s->has_lost_copy && (!has_copy || w->journal.gen == 0))
		sim_complain("the process is lost though its committed copy has not died");
}

void split_judge_end(const struct world *w)
{
	const struct split *s = &w->split;

	if (s->root != ROOT_DONE)
		sim_complain("at rest, the split has not ended");
	if (s->has_moved && s->process == PROCESS_PROGRAM)
		sim_complain("at rest, a process that has left is no deputy");
	if (!s->has_moved && facts_of(w).is_recorded)
		sim_complain("at rest, a process that has stayed still has a job");
}

void split_print(const struct world *w)
{
	static const char *const roots[] = {"", "asks", "converts", "releases", "is done"};
	static const char *const processes[] = {"program", "deputy", "dead"};
	const struct split *s = &w->split;

	printf("  split: root %s, hears %d; process: %s%s%s%s\n", roots[s->root], s->result,
	       processes[s->process], is_program_running(w) ? ", runs" : "",
	       s->has_moved ? "; committed" : "", s->is_given_up ? "; given up" : "");
}
