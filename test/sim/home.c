/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Models home's daemon in the hand-over checker: the journal, the arbiter, GuestList handling and
 * the search after a reboot. This file mirrors the code of mosixd around the arbiter.
 */
#include <string.h>

#include "test/sim/life.h"
#include "test/sim/world.h"

/* How the copy has ended whose end the arbiter is handling. */
static enum ending reported_ending;

/* True between HANDOVER_PERSIST and its outcome, when the daemon does nothing else. */
bool home_is_writing(const struct world *w)
{
	return w->arbiter.on &&
	       (w->arbiter.state == ARBITER_STARTING || w->arbiter.state == ARBITER_DECIDING);
}

struct handover_job journal_job(const struct world *w)
{
	return (struct handover_job){
		.job = JOB,
		.gen = w->journal.gen,
		.node = w->journal.node + 1U,
		.move = w->journal.move,
	};
}

static struct handover machine_of(const struct world *w)
{
	const struct arbiter *a = &w->arbiter;
	struct handover_ref ref = {.move = a->move, .job = JOB, .gen = a->gen};
	struct handover_job job = journal_job(w);
	struct handover m;

	handover_arbiter_init(&m, w->home + 1U, &ref, &job, a->source + 1U, a->destination + 1U);
	m.state = a->state;
	m.source_gone = a->source_gone;
	m.has_locks = a->move % 2 == 0; /* this covers both orders without further states */
	m.over = a->over;
	return m;
}

static void kill_copy(struct world *w, unsigned int node, unsigned int gen)
{
	send_to_node(w, node, (struct sim_msg){.kind = SIM_KILL, .gen = (uint8_t)gen});
}

static void persist(struct world *w, const struct handover *m, enum handover_phase phase)
{
	struct journal *j = &w->journal;

	life_record(w);
	j->phase = (uint8_t)phase;
	j->ref_move = (uint8_t)m->ref.move;
	j->ref_gen = (uint8_t)m->ref.gen;
	j->source = (uint8_t)(m->source - 1);
	j->destination = (uint8_t)(m->destination - 1);
	if (phase != HANDOVER_PHASE_COMMIT || j->gen == 0)
		return;
	if (j->gen + 1 != j->ref_gen || j->node != j->source)
		sim_complain("a move was committed that does not start at the job's copy");
	w->split.has_moved = w->split.root != ROOT_NONE;
	w->life.is_on_link = 0;
	j->gen = j->ref_gen;
	j->node = j->destination;
	j->move = j->ref_move;
}

static void forget_move(struct world *w)
{
	w->journal.phase = 0;
	w->journal.ref_move = 0;
	w->journal.ref_gen = 0;
	w->journal.source = 0;
	w->journal.destination = 0;
}

static void end_copy(struct world *w, enum ending ending)
{
	static const enum life_event events[] = {[ENDS_BY_EXIT] = LIFE_ON_EXITED,
						 [ENDS_LOST] = LIFE_ON_LOST,
						 [ENDS_SAVED] = LIFE_ON_SAVED};

	life_tell(w, events[ending], NO_NODE, 0, LIFE_IF_COPY_HAS_ENDED);
}

static void apply_fate(struct world *w, const struct handover_action *a)
{
	switch (a->fate) {
	case HANDOVER_RUNS:
	case HANDOVER_STAYS:
		if (w->journal.gen != 0 &&
		    (a->gen != w->journal.gen || a->node != w->journal.node + 1U))
			sim_complain("the arbiter and the journal disagree on where the job runs");
		w->nodes[a->node - 1].held = 0;
		life_give(w, LIFE_ON_MOVE_SETTLED);
		break;
	case HANDOVER_LOST:
		life_give(w, LIFE_ON_LOST);
		break;
	case HANDOVER_ENDED:
		end_copy(w, reported_ending);
		break;
	}
}

static void answer_user(struct world *w)
{
	if (w->arbiter.noted)
		sim_complain("the user is answered twice");
	w->arbiter.noted = 1;
}

static void perform_actions(struct world *w, const struct handover *m,
			    const struct handover_actions *acts)
{
	for (size_t i = 0; i < acts->count; i++) {
		const struct handover_action *a = &acts->list[i];

		if (sim_interrupt == 0)
			return;
		sim_interrupt--;
		switch (a->kind) {
		case HANDOVER_PERSIST:
			/* The outcome is a separate step: ACT_PERSISTED. */
			if (i + 1 != acts->count)
				sim_complain("an action follows HANDOVER_PERSIST");
			break;
		case HANDOVER_FORGET:
			forget_move(w);
			break;
		case HANDOVER_SEND:
			send_to_node(w, a->node - 1, msg_of(m, a));
			break;
		case HANDOVER_TIMER_SET:
			w->arbiter.timer = timer_of(a->ms);
			break;
		case HANDOVER_TIMER_CLEAR:
			w->arbiter.timer = TIMER_OFF;
			break;
		case HANDOVER_JOB:
			apply_fate(w, a);
			break;
		case HANDOVER_NOTE:
			answer_user(w);
			break;
		case HANDOVER_TELL:
			sim_complain("the arbiter talks to a guest");
			break;
		}
	}
}

static void drop_arbiter(struct world *w)
{
	if (w->arbiter.timer != TIMER_OFF)
		sim_complain("the arbiter leaves its timer behind");
	if (w->journal.phase != HANDOVER_PHASE_NONE)
		sim_complain("the arbiter leaves its record behind");
	memset(&w->arbiter, 0, sizeof(w->arbiter));
	life_give(w, LIFE_ON_MOVE_OVER);
}

void home_event(struct world *w, struct handover_event ev)
{
	struct handover m;
	struct handover_actions acts;

	if (!w->arbiter.on)
		return;
	m = machine_of(w);
	step_machine(&m, &ev, &acts);
	w->arbiter.state = (uint8_t)m.state;
	w->arbiter.source_gone = m.source_gone;
	w->arbiter.over = m.over;
	perform_actions(w, &m, &acts);
	if (sim_interrupt != 0 && (m.state == ARBITER_DONE || m.state == ARBITER_NONE))
		drop_arbiter(w);
}

bool home_can_move(const struct world *w, unsigned int destination)
{
	return !w->arbiter.on && life_is(w, LIFE_RUNS) && !w->must_end && !w->disk.is_starting &&
	       !w->split.is_starting && !w->split.is_given_up &&
	       w->nodes[w->journal.node].home_sees && w->nodes[destination].home_sees;
}

void home_start(struct world *w, unsigned int destination)
{
	w->arbiter = (struct arbiter){
		.on = 1,
		.move = ++w->last_move,
		.gen = (uint8_t)(w->journal.gen + 1),
		.source = w->journal.node,
		.destination = (uint8_t)destination,
	};
	w->routes[w->last_move] = (uint8_t)(w->journal.node | destination << 4);
	life_give(w, LIFE_ON_MOVE_BEGUN);
	home_event(w, (struct handover_event){.kind = HANDOVER_START});
}

/* Completes the journal write, or fails it with nothing written, and tells the arbiter. */
void home_persisted(struct world *w, bool ok)
{
	struct handover m = machine_of(w);

	if (ok)
		persist(w, &m,
			w->arbiter.state == ARBITER_STARTING ? HANDOVER_PHASE_PREPARING
							     : HANDOVER_PHASE_COMMIT);
	home_event(w, (struct handover_event){.kind = ok ? HANDOVER_PERSISTED
							 : HANDOVER_PERSIST_FAILED});
}

/* Answers a message about a move that has no arbiter, using the rows of state NONE. */
static void unknown_move(struct world *w, unsigned int node, struct sim_msg msg)
{
	struct handover_ref ref = {.move = msg.move, .job = JOB, .gen = msg.gen};
	struct handover_event ev = event_of(node, msg);
	struct handover_job job = journal_job(w);
	struct handover_actions acts;
	struct handover m;

	handover_arbiter_init(&m, w->home + 1U, &ref, &job, 0, 0);
	step_machine(&m, &ev, &acts);
	for (size_t i = 0; i < acts.count; i++) {
		if (acts.list[i].kind != HANDOVER_SEND || acts.list[i].node != node + 1)
			sim_complain("a message about an unknown move causes more than a reply");
		send_to_node(w, node, msg_of(&m, &acts.list[i]));
	}
}

/* Handles a copy that has ended or disappeared. */
static void copy_is_gone(struct world *w, unsigned int node, unsigned int gen, enum ending ending)
{
	struct handover_event ev = {
		.kind = HANDOVER_COPY_GONE,
		.node = node + 1,
		.ref = {.job = JOB, .gen = gen},
	};

	reported_ending = ending;
	if (w->arbiter.on)
		home_event(w, ev);
	else if (w->journal.gen == gen && w->journal.node == node)
		end_copy(w, ending);
}

static void handle_exited(struct world *w, unsigned int node, unsigned int gen, enum ending ending)
{
	copy_is_gone(w, node, gen, ending);
	life_tell(w, LIFE_ON_REPORT, node, gen, 0);
}

static void send_decision(struct world *w, unsigned int node, const struct reconcile_copy *g,
			  bool commit)
{
	bool source = g->state == HANDOVER_COPY_DUMPING || g->state == HANDOVER_COPY_DUMPED;
	int flags = (commit ? FLAG_COMMIT : 0) | (source ? FLAG_SOURCE : 0);

	if (commit != source)
		w->nodes[node].held = 0;

	send_to_node(w, node,
		     (struct sim_msg){
			     .kind = HANDOVER_MSG_DECISION,
			     .move = (uint8_t)g->move,
			     .gen = (uint8_t)(source ? g->gen + 1 : g->gen),
			     .flags = (uint8_t)flags,
		     });
}

static void resume_job(struct world *w, unsigned int node, const struct reconcile_copy *g)
{
	w->nodes[node].held = 0;
	if (g->state == HANDOVER_COPY_RUNNING)
		life_give(w, LIFE_ON_RUNS);
	life_give(w, LIFE_ON_CONTACT);
}

static void reconcile_row(struct world *w, unsigned int node, const struct reconcile_copy *g,
			  enum ending ending)
{
	struct handover_job job = journal_job(w);
	uint64_t arbiter = w->arbiter.on ? w->arbiter.move : 0;
	bool impossible;

	switch (reconcile_copy(&job, arbiter, node + 1, g, &impossible)) {
	case RECONCILE_KEEP:
		if (w->journal.gen == g->gen && w->journal.node == node)
			resume_job(w, node, g);
		if (w->split.is_given_up && w->journal.gen == g->gen)
			kill_copy(w, node, g->gen);
		break;
	case RECONCILE_ENDED:
	case RECONCILE_ACK:
		handle_exited(w, node, g->gen, ending);
		break;
	case RECONCILE_KILL:
		kill_copy(w, node, g->gen);
		break;
	case RECONCILE_COMMIT:
		send_decision(w, node, g, true);
		break;
	case RECONCILE_ABORT:
		send_decision(w, node, g, false);
		break;
	}
	if (impossible && !w->guessed)
		sim_complain("reconciliation finds an impossible copy");
}

static unsigned int listed_state(struct sim_msg list, size_t row)
{
	return row ? list.flags >> 4 : list.gen & 0xf;
}

static enum ending listed_ending(struct sim_msg list, size_t row)
{
	if (listed_state(list, row) == SIM_SAVED)
		return ENDS_SAVED;
	return listed_state(list, row) == SIM_LOST ? ENDS_LOST : ENDS_BY_EXIT;
}

static size_t read_list(struct sim_msg msg, struct reconcile_copy guests[SLOTS])
{
	uint32_t bits = (uint32_t)msg.move | (uint32_t)msg.gen << 8 | (uint32_t)msg.flags << 16;
	size_t count = 0;

	for (; count < SLOTS && (bits & 0xfff); bits >>= 12, count++) {
		unsigned int state = listed_state(msg, count);

		if (state >= SIM_LOST)
			state = state == SIM_COMMITTED ? HANDOVER_COPY_DUMPED : HANDOVER_COPY_ENDED;
		guests[count] = (struct reconcile_copy){
			.job = JOB, .gen = bits & 0xf, .move = bits >> 4 & 0xf, .state = state};
	}
	return count;
}

static void guest_list(struct world *w, unsigned int node, struct sim_msg msg)
{
	struct reconcile_copy guests[SLOTS];
	struct handover_job job = journal_job(w);
	size_t count = read_list(msg, guests);

	if (reconcile_is_missing(&job, node + 1, guests, count) &&
	    life_note_missing(w, w->nodes[node].journal))
		copy_is_gone(w, node, job.gen, ENDS_LOST);
	for (size_t i = 0; i < count; i++)
		reconcile_row(w, node, &guests[i], listed_ending(msg, i));
}

/* ------------------------------------------------------------------ after a reboot */

void home_reboot(struct world *w)
{
	w->journal = w->disk;
	w->life.end_gen = w->life.end_node = 0;
	w->recall = (struct recall){.on = w->disk.gen != 0};
	if (!w->recall.on)
		return;
	forget_move(w);
	w->journal.gen = w->journal.move = 0;
}

static bool has_told(const struct world *w, unsigned int other)
{
	return w->recall.told[other] != 0;
}

/* True if the node at the other end of @move has reported its copies or is dead. */
static bool other_told(const struct world *w, unsigned int node, unsigned int move)
{
	unsigned int source = w->routes[move] & 0xf, destination = w->routes[move] >> 4;

	return has_told(w, node == source ? destination : source);
}

static size_t collect_copies(const struct world *w, struct reconcile_found found[NODES * SLOTS])
{
	size_t count = 0;

	for (unsigned int node = 0; node < NODES; node++) {
		struct sim_msg msg = w->recall.list[node];
		struct reconcile_copy guests[SLOTS];
		size_t n = read_list(msg, guests);

		for (size_t i = 0; i < n; i++)
			found[count++] = (struct reconcile_found){
				.copy = guests[i],
				.node = node + 1,
				.exited = guests[i].state == HANDOVER_COPY_ENDED &&
					  listed_ending(msg, i) != ENDS_LOST,
				.committed = listed_state(msg, i) == SIM_COMMITTED,
				.other_told = other_told(w, node, (unsigned int)guests[i].move),
			};
	}
	return count;
}

/* Rebuilds the journal record of a move that home has forgotten, from the copy @g. */
static void recall_move(struct world *w, const struct reconcile_copy *g)
{
	struct journal *j = &w->journal;
	bool commit = w->routes[g->move] >> 4 == j->node;

	if (g->move == 0)
		return;
	j->phase = commit ? HANDOVER_PHASE_COMMIT : HANDOVER_PHASE_PREPARING;
	j->move = commit ? (uint8_t)g->move : 0;
	j->ref_move = (uint8_t)g->move;
	j->ref_gen = (uint8_t)(commit ? g->gen : g->gen + 1);
	j->source = w->routes[g->move] & 0xf;
	j->destination = w->routes[g->move] >> 4;
}

static void recover_move(struct world *w)
{
	const struct journal *j = &w->journal;

	if (j->phase == HANDOVER_PHASE_NONE)
		return;
	w->arbiter = (struct arbiter){
		.on = 1,
		.move = j->ref_move,
		.gen = j->ref_gen,
		.source = j->source,
		.destination = j->destination,
		.over = j->gen == 0,
	};
	life_give(w, LIFE_ON_MOVE_BEGUN);
	home_event(w, (struct handover_event){.kind = HANDOVER_RECOVER, .phase = j->phase});
}

void home_end_search(struct world *w)
{
	const uint8_t *told = w->recall.told;

	if (!w->recall.on)
		return;
	w->guessed |= told[0] == 2 || told[1] == 2 || told[2] == 2;
	w->recall.on = 0;
	w->recall.is_over = 1;
}

static void adopt_copy(struct world *w, const struct reconcile_found *f)
{
	const enum handover_copy state = f->copy.state;

	home_end_search(w);
	w->journal.gen = (uint8_t)f->copy.gen;
	w->journal.node = (uint8_t)(f->node - 1);
	recall_move(w, &f->copy);
	life_tell(w, LIFE_ON_FOUND, NO_NODE, 0,
		  (state == HANDOVER_COPY_STARTING ? LIFE_IF_COPY_STARTS : 0) |
			  (state == HANDOVER_COPY_ENDED ? LIFE_IF_COPY_HAS_ENDED : 0));
	life_record(w);
	recover_move(w);
}

/* Tries to find the job's true copy among the reports received so far. */
static void try_find_job(struct world *w)
{
	struct reconcile_found found[NODES * SLOTS];
	const unsigned int node = w->disk.node;
	struct handover_job record = {
		.job = JOB,
		.gen = w->disk.gen,
		.node = node + 1U,
		.move = w->disk.move,
	};
	size_t count = collect_copies(w, found);
	bool all = has_told(w, 0) && has_told(w, 1) && has_told(w, 2);
	int i = reconcile_find_true_copy(&record, found, count, all);

	if (i >= 0) {
		adopt_copy(w, &found[i]);
	} else if (all) {
		life_note_missing(w, node != NO_NODE && w->recall.told[node] == 1
					     ? w->nodes[node].journal
					     : 0);
		life_give(w, LIFE_ON_LOST);
	}
}

void home_settle(struct world *w)
{
	struct recall r;

	if (w->recall.on && w->nodes[w->home].up && sim_interrupt != 0)
		try_find_job(w);
	if (!w->recall.is_over)
		return;
	r = w->recall;
	memset(&w->recall, 0, sizeof(w->recall));
	for (unsigned int node = 0; node < NODES && w->nodes[w->home].up; node++)
		if (r.told[node] == 1)
			guest_list(w, node, r.list[node]);
}

/* Marks a copy as ended in the stored list of @node. */
static void recall_exited(struct world *w, unsigned int node, struct sim_msg msg)
{
	static const uint32_t states[] = {[ENDS_BY_EXIT] = HANDOVER_COPY_ENDED,
					  [ENDS_LOST] = SIM_LOST,
					  [ENDS_SAVED] = SIM_SAVED};
	struct sim_msg *list = &w->recall.list[node];
	uint32_t bits =
		(uint32_t)list->move | (uint32_t)list->gen << 8 | (uint32_t)list->flags << 16;

	for (int shift = 0; shift < 24; shift += 12)
		if ((bits >> shift & 0xf) == msg.gen)
			bits = (bits & ~(0xf00u << shift)) | states[msg.move] << (shift + 8);
	list->move = (uint8_t)bits;
	list->gen = (uint8_t)(bits >> 8);
	list->flags = (uint8_t)(bits >> 16);
}

static void recall_message(struct world *w, unsigned int node, struct sim_msg msg)
{
	if (msg.kind == SIM_LIST) {
		w->recall.told[node] = 1;
		w->recall.list[node] = msg;
	} else if (msg.kind == SIM_EXITED) {
		recall_exited(w, node, msg);
		life_tell(w, LIFE_ON_REPORT, node, msg.gen, 0);
	}
}

void home_link_down(struct world *w, unsigned int node)
{
	if (w->recall.on && w->recall.told[node] == 1) {
		w->recall.told[node] = 0;
		memset(&w->recall.list[node], 0, sizeof(w->recall.list[node]));
	}
	life_link_down(w, node);
	home_event(w, (struct handover_event){.kind = HANDOVER_LINK_DOWN, .node = node + 1});
}

void home_message(struct world *w, unsigned int node, struct sim_msg msg)
{
	if (w->recall.on) {
		recall_message(w, node, msg);
		return;
	}
	switch (msg.kind) {
	case SIM_LIST:
		guest_list(w, node, msg);
		return;
	case SIM_EXITED:
		handle_exited(w, node, msg.gen, msg.move);
		return;
	case SIM_STARTED:
	case SIM_NOT_STARTED:
		life_start_result(w, node, msg);
		return;
	default:
		break;
	}
	if (w->arbiter.on && w->arbiter.move == msg.move)
		home_event(w, event_of(node, msg));
	else
		unknown_move(w, node, msg);
}

void home_node_dead(struct world *w, unsigned int node)
{
	if (w->recall.on) {
		/* The search waits longer for a node than a lease lasts, and grants none. */
		for (size_t i = 0; i < SLOTS; i++)
			w->nodes[node].copies[i].lease = 0;
		w->recall.told[node] = 2;
		return;
	}
	if (w->arbiter.on)
		home_event(w, (struct handover_event){
				      .kind = HANDOVER_NODE_DEAD,
				      .node = node + 1,
			      });
	else if (w->journal.gen != 0 && w->journal.node == node)
		life_give(w, LIFE_ON_LOST);
}

void home_restart(struct world *w)
{
	memset(&w->arbiter, 0, sizeof(w->arbiter));
	if (w->recall.on)
		home_reboot(w);
	life_load(w);
	recover_move(w);
	life_recover(w);
}
