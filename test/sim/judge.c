/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks the invariants of the hand-over checker: those that hold in every state, and those that
 * hold once the cluster has come to rest. Also prints states for traces.
 */
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "test/sim/life.h"
#include "test/sim/message_names.h"
#include "test/sim/split.h"
#include "test/sim/world.h"

#define REST_STEPS 600

static bool is_running(const struct world *w, unsigned int node, const struct copy *c)
{
	const bool lacks_lease = w->life.recovers && !is_local(w, node) && !c->lease;

	return c->body == BODY_THAWED && !w->nodes[node].held && !lacks_lease;
}

static void judge_copy(const struct world *w, unsigned int node, const struct copy *c)
{
	if (!is_running(w, node, c) || w->journal.gen == 0)
		return;
	if (c->gen > w->journal.gen)
		sim_complain("a copy runs that was never committed");
	if (c->gen == w->journal.gen && node != w->journal.node)
		sim_complain("a copy runs on another node than the journal says");
}

void judge_state(const struct world *w)
{
	unsigned int thawed = 0, whole = 0;

	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		const struct copy *c = &w->nodes[i / SLOTS].copies[i % SLOTS];

		thawed += is_running(w, i / SLOTS, c);
		whole += guest_matters(c);
		judge_copy(w, i / SLOTS, c);
	}
	if (w->split.root)
		split_judge_state(w);
	if (thawed > 1)
		sim_complain("two copies run");
	if (whole == 0 && !life_has_source(w) && !w->excused)
		sim_complain("no copy is left");
}

static bool has_timer(const struct world *w)
{
	if (w->arbiter.timer != TIMER_OFF)
		return true;
	for (unsigned int i = 0; i < NODES * SLOTS; i++)
		if (w->nodes[i / SLOTS].copies[i % SLOTS].timer != TIMER_OFF)
			return true;
	return false;
}

/* Fires the retry timers and, if @long_enough, the give-up timers too. */
static void wait_a_while(struct world *w, bool long_enough)
{
	uint8_t faults = long_enough ? 1 : 0;

	w->budget.faults = faults;
	act_do(w, (struct act){ACT_HOME_TIMER, 0, 0});
	for (uint8_t i = 0; i < NODES * SLOTS; i++) {
		w->budget.faults = faults;
		act_do(w, (struct act){ACT_TIMER, i / SLOTS, i % SLOTS});
	}
	w->budget.faults = 0;
}

static void judge_guest_at_rest(const struct copy *c)
{
	if (c->guest.asked)
		sim_complain("at rest, a checkpoint has no answer");
	if (c->guest.worker != WORKER_NONE || c->guest.store != STORE_NONE)
		sim_complain("at rest, a worker or mosix-store is left");
	if (c->body == BODY_THAWED &&
	    (c->guest.state != GUEST_RUNNING || c->view != HANDOVER_COPY_RUNNING))
		sim_complain("at rest, the job could not move again");
}

static void judge_end(const struct world *w)
{
	unsigned int running = 0, others = 0;

	if (w->split.root)
		split_judge_end(w);
	if (w->killed && w->journal.gen != 0)
		sim_complain("at rest, the job has survived SIGKILL");
	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		const struct copy *c = &w->nodes[i / SLOTS].copies[i % SLOTS];

		if (c->body == BODY_FROZEN)
			sim_complain("at rest, a copy is still frozen");
		if (is_running(w, i / SLOTS, c) && i / SLOTS == w->journal.node &&
		    c->gen == w->journal.gen)
			running++;
		else if (c->body != BODY_FREE)
			others++;
		judge_guest_at_rest(c);
		if (c->role != 0)
			sim_complain("at rest, a state machine is still active");
	}
	if (w->life.entry != LIFE_GONE)
		sim_complain("at rest, the job is still in the queue");
	if (w->recall.on)
		sim_complain("at rest, the job has not been found");
	if (w->arbiter.on || w->journal.phase != HANDOVER_PHASE_NONE)
		sim_complain("at rest, a move is unfinished");
	if (others > 0)
		sim_complain("at rest, a copy is left that is not the job's");
	if (w->journal.gen == 0 && !w->excused)
		sim_complain("at rest, the job is over without a reason");
	if (w->journal.gen != 0 && running != 1)
		sim_complain("at rest, the job does not run");
	if (w->must_end && w->journal.gen != 0)
		sim_complain("at rest, the job lives without its deputy");
	if (w->life.state != (w->journal.gen ? LIFE_RUNNING : LIFE_GONE))
		sim_complain("at rest, home has not caught up with the job");
}

/* Cache of the hashes of worlds known to come to rest. Most paths soon join an earlier one. */
static uint64_t rested[1 << 20];

void judge_forget(void)
{
	memset(rested, 0, sizeof(rested));
}

static uint64_t *cache_slot(uint64_t hash)
{
	return &rested[hash & (ARRAY_SIZE(rested) - 1)];
}

static void remember_path(const uint64_t *way, size_t count)
{
	for (size_t i = 0; i < count; i++)
		*cache_slot(way[i]) = way[i];
}

void judge_rest(struct world w, bool verbose)
{
	uint64_t way[REST_STEPS];
	unsigned int waits = 0;
	unsigned int steps;

	memset(&w.budget, 0, sizeof(w.budget));
	w.hangs = w.killed; /* SIGKILL must work without the help of a worker */
	sim_overflow = false;
	for (steps = 0; !sim_violation; steps++) {
		if (steps == REST_STEPS) {
			sim_complain("the cluster does not come to rest");
			break;
		}
		way[steps] = world_hash(&w);
		if (!verbose && *cache_slot(way[steps]) == way[steps]) {
			remember_path(way, steps);
			return;
		}
		if (!act_work(&w)) {
			if (!has_timer(&w))
				break;
			wait_a_while(&w, ++waits % 4 == 0);
		}
		judge_state(&w);
	}
	if (sim_overflow)
		sim_complain("a queue overflows on the way to rest");
	judge_end(&w);
	if (!sim_violation)
		remember_path(way, steps);
	if (verbose)
		world_print(&w);
}

static void print_line(const char *name, const struct line *l)
{
	static const char *const names[] = {
		[SIM_EXITED] = "exited",   [SIM_ACK] = "ack",
		[SIM_KILL] = "kill",       [SIM_START] = "start",
		[SIM_STARTED] = "started", [SIM_NOT_STARTED] = "not started"};

	if (l->count == 0)
		return;
	printf("    %s:", name);
	for (size_t i = 0; i < l->count; i++) {
		const struct sim_msg *m = &l->msg[i];

		if (m->kind >= HANDOVER_MSG_PREPARE)
			printf(" %s(move %d gen %d%s%s)", handover_msg_name(m->kind), m->move,
			       m->gen, m->flags & FLAG_COMMIT ? " commit" : "",
			       m->flags & FLAG_SOURCE ? " source" : "");
		else if (m->kind == SIM_LIST)
			printf(" list(%02x%02x%02x)", m->flags, m->gen, m->move);
		else if (m->kind < ARRAY_SIZE(names))
			printf(" %s(gen %d)", names[m->kind], m->gen);
	}
	printf("\n");
}

static void print_copy(const struct copy *c)
{
	static const char *const bodies[] = {"free",   "empty", "thawed", "frozen",
					     "exited", "gone",  "report"};

	printf("    gen %d %s, guest %s (work %d, store %d) move %d%s, believed %d", c->gen,
	       bodies[c->body], guest_state_name(c->guest.state), c->guest.work, c->guest.store,
	       c->move, c->connected ? "" : " (alone)", c->view);
	if (c->role != 0)
		printf(", %s of move %d: %s", handover_role_name(c->role), c->ref_move,
		       handover_state_name(c->role, c->state));
	for (size_t i = 0; i < c->up.count; i++)
		printf(" says %d/%d", c->up.word[i].what, c->up.word[i].move);
	for (size_t i = 0; i < c->down.count; i++)
		printf(" hears %d/%d", c->down.word[i].what, c->down.word[i].move);
	printf("\n");
}

void world_print(const struct world *w)
{
	const struct journal *j = &w->journal;

	printf("  job gen %d at n%d by move %d, record phase %d move %d%s\n", j->gen, j->node + 1,
	       j->move, j->phase, j->ref_move, w->must_end ? ", deputy dead" : "");
	life_print(w);
	if (w->split.root)
		split_print(w);
	if (w->arbiter.on)
		printf("  arbiter: %s of move %d, n%d to n%d\n",
		       handover_state_name(HANDOVER_ARBITER, w->arbiter.state), w->arbiter.move,
		       w->arbiter.source + 1, w->arbiter.destination + 1);
	for (size_t i = 0; i < STALE; i++)
		if (w->stale[i].used)
			printf("  stale %s n%d: %s(move %d)\n", w->stale[i].to_home ? "from" : "to",
			       w->stale[i].node + 1, handover_msg_name(w->stale[i].msg.kind),
			       w->stale[i].msg.move);
	for (unsigned int i = 0; i < NODES; i++) {
		const struct node *n = &w->nodes[i];

		printf("  n%u%s%s%s\n", i + 1, i == w->home ? " (home)" : "", n->up ? "" : " down",
		       n->whole ? "" : " link cut");
		for (size_t k = 0; k < SLOTS; k++)
			if (n->copies[k].body != BODY_FREE)
				print_copy(&n->copies[k]);
		print_line("to node", &n->to_node);
		print_line("to home", &n->to_home);
	}
}
