/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mirrors daemon/home/life.c, the files that perform its actions, and turns.c; see life.h. */
#include "test/sim/life.h"

#include <stdio.h>
#include <string.h>

#include "policy/life/table.h"

#define GENERATION_LEAP 3
#define GENERATION_MAX 13 /* a list has four bits for it, and moves add to it */

uint8_t sim_life_rows[128];

struct event {
	enum life_event kind;
	uint8_t node, gen;
	uint32_t facts;
};

static struct life machine_of(const struct world *w)
{
	return (struct life){.state = w->life.state, .is_killed = w->life.is_killed};
}

bool life_is(const struct world *w, uint32_t traits)
{
	const struct life l = machine_of(w);

	return life_has(&l, traits);
}

static bool is_unstored(const struct world *w)
{
	return w->detached && memcmp(&w->disk, &w->journal, sizeof(w->disk)) != 0;
}

static bool has_link(const struct world *w, unsigned int node)
{
	return node != NO_NODE && w->nodes[node].home_sees;
}

static const enum life_action *run_table(struct life *l, enum life_event event, uint32_t facts)
{
	const struct life_row *row = life_find_row(l, event, facts);

	if (row)
		sim_life_rows[row - life_table()->rows] = 1;
	return life_step(l, event, facts);
}

static bool step_entry(struct world *w, enum life_event event)
{
	struct life l = {.state = w->life.entry};
	const uint32_t facts = (w->must_end ? LIFE_IF_DOOMED : 0) |
			       (w->life.is_held ? LIFE_IF_HINDERED : 0) |
			       (w->detached ? 0 : LIFE_IF_HAS_DEPUTY);

	if (!run_table(&l, event, facts))
		return false;
	w->life.entry = (uint8_t)l.state;
	return true;
}

void life_record(struct world *w)
{
	w->journal.parked = w->life.parked;
	w->journal.is_unsafe = w->life.state == LIFE_PARKED_UNSAFE;
	w->journal.is_starting = life_is(w, LIFE_IS_STARTING);
	if (!w->journal.is_starting)
		w->journal.start_journal = 0;
	if (life_is(w, LIFE_IS_UNDER_WAY))
		step_entry(w, LIFE_ON_FORGET);
}

static void send_order(struct world *w, unsigned int kind, unsigned int node, unsigned int gen)
{
	if (gen && node != NO_NODE)
		send_to_node(w, node, (struct sim_msg){.kind = (uint8_t)kind, .gen = (uint8_t)gen});
}

/* ------------------------------------------------------------------------------ the entry */

void life_enqueue(struct world *w)
{
	memset(w->nodes[w->journal.node].copies, 0, sizeof(w->nodes[0].copies));
	w->journal = (struct journal){.is_waiting = 1};
	w->life.is_queued = 1;
	w->life.state = LIFE_GONE;
	w->life.entry = LIFE_SUBMITTED;
	step_entry(w, LIFE_ON_ACCEPTED);
}

static void make_try(struct world *w, unsigned int node)
{
	if (w->life.is_held || w->must_end)
		sim_complain("a job starts that its user has held back or killed");
	if (w->life.state != LIFE_GONE)
		sim_complain("a job has two tries");
	w->life.state = LIFE_STARTING;
	w->life.never_ran = 0;
	w->journal = (struct journal){.gen = ++w->life.last_gen,
				      .node = (uint8_t)node,
				      .is_starting = 1,
				      .start_journal = w->nodes[node].journal};
	life_give(w, LIFE_ON_BEGIN);
}

/* -------------------------------------------------------------------------------- actions */

/* Returns false if the link is down. */
static bool send_start(struct world *w, enum copy_origin origin)
{
	sim_overflow |= w->journal.gen > GENERATION_MAX;
	w->life.is_on_link = has_link(w, w->journal.node);
	send_to_node(w, w->journal.node,
		     (struct sim_msg){.kind = SIM_START, .gen = w->journal.gen, .move = origin});
	return w->life.is_on_link;
}

static void end_try(struct world *w, bool returns)
{
	struct journal *j = &w->journal;

	w->life.end_gen = j->gen;
	w->life.end_node = j->node;
	w->life.is_on_link = 0;
	j->gen = j->node = j->move = 0;
	j->is_waiting = returns;
	life_record(w);
	if (!returns)
		step_entry(w, LIFE_ON_FORGET);
	if (!is_unstored(w))
		life_give(w, LIFE_ON_RELEASE);
}

static void fail_start(struct world *w)
{
	if (w->life.never_ran && w->life.starts)
		sim_complain("home says that the job has not run, but it has");
	if (!w->life.never_ran && !w->excused)
		sim_complain("a start is given up though no copy has died");
	end_try(w, w->life.never_ran && !w->life.is_killed);
}

static void end_job(struct world *w, const struct event *ev)
{
	if (!w->excused)
		sim_complain("the job is given up though no copy has died");
	if (ev->kind == LIFE_ON_LOST && w->life.recovers && !w->must_end)
		sim_complain("a job with checkpoints is given up");
	end_try(w, false);
}

static void remove_job(struct world *w)
{
	if (w->arbiter.on)
		sim_complain("the job is removed under its arbiter");
	if (w->life.withholds_ack)
		send_order(w, SIM_ACK, w->life.end_node, w->life.end_gen);
	w->life.withholds_ack = w->life.end_gen = w->life.end_node = w->life.is_killed = 0;
	if (w->journal.is_waiting)
		step_entry(w, LIFE_ON_SETBACK);
}

static void set_copy(struct world *w, unsigned int gen, unsigned int node)
{
	w->journal.gen = (uint8_t)gen;
	w->journal.node = (uint8_t)node;
	w->journal.move = 0;
	w->life.is_on_link = 0;
	life_record(w);
}

static void restore(struct world *w, unsigned int node)
{
	if (w->must_end)
		sim_complain("a job is restored that its user has killed");
	set_copy(w, (w->recall.on ? w->disk.gen : w->journal.gen) + GENERATION_LEAP, node);
	home_end_search(w);
	w->life.is_on_link = 1;
}

/* The daemon writes the record only after the event, so a crash within it shows nothing new. */
static void park(struct world *w)
{
	sim_interrupt = -1;
	w->life.parked = (struct parked){.gen = w->journal.gen, .node = w->journal.node};
	set_copy(w, w->journal.gen + 1U, NO_NODE);
	w->life.has_review = 1;
}

static void resume(struct world *w, unsigned int node)
{
	/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): the caller names a real node */
	w->life.parked.journal = w->nodes[node].journal;
	set_copy(w, w->journal.gen, node);
	send_start(w, FROM_IMAGE);
}

static void forget_journal(struct world *w)
{
	w->life.parked.journal = 0;
	life_record(w);
}

/* Like the daemon, this writes no record without the parking. */
static void unpark(struct world *w)
{
	if (w->life.recovers && w->life.parked.journal)
		forget_journal(w);
	w->life.parked = (struct parked){0};
	w->life.has_trouble = w->life.has_review = 0;
}

static void plan_recovery(struct world *w, const struct event *ev)
{
	const bool is_reported = ev->facts & LIFE_IF_COPY_HAS_ENDED;

	if (has_link(w, w->journal.node) && (is_reported || !w->arbiter.on))
		w->life.is_leased = 0;
}

/* This is one switch, so that the compiler asks for a model of each new action. */
static void perform(struct world *w, enum life_action action, const struct event *ev)
{
	struct sim_life *l = &w->life;

	switch (action) {
	case LIFE_DO_AS_EXITED:
		life_tell(w, LIFE_ON_EXITED, ev->node, ev->gen, ev->facts);
		break;
	case LIFE_DO_AS_SAVED:
		life_tell(w, LIFE_ON_SAVED, ev->node, ev->gen, ev->facts);
		break;
	case LIFE_DO_AS_LOST:
		life_tell(w, LIFE_ON_LOST, ev->node, ev->gen, ev->facts);
		break;
	case LIFE_DO_SEND_START:
		l->never_ran = !send_start(w, FROM_PROGRAM);
		if (l->never_ran)
			life_give(w, LIFE_ON_LOST);
		break;
	case LIFE_DO_NOTE_STARTED:
		life_record(w);
		break;
	case LIFE_DO_FAIL_START:
		fail_start(w);
		break;
	case LIFE_DO_SEND_KILL:
		send_order(w, SIM_KILL, w->journal.node, w->journal.gen);
		break;
	case LIFE_DO_ABORT_MOVE:
		home_event(w, (struct handover_event){.kind = HANDOVER_ABORT});
		break;
	case LIFE_DO_END:
		end_job(w, ev);
		break;
	case LIFE_DO_ACK:
		send_order(w, SIM_ACK, ev->node, ev->gen);
		break;
	case LIFE_DO_WITHHOLD_ACK:
		l->withholds_ack = 1;
		break;
	case LIFE_DO_REMOVE:
		remove_job(w);
		break;
	case LIFE_DO_END_SEARCH:
		home_end_search(w);
		break;
	case LIFE_DO_PLAN_RECOVERY:
		plan_recovery(w, ev);
		break;
	case LIFE_DO_CHOOSE_NODE:
		life_tell(w, LIFE_ON_PLACED, ev->node, 0, 0);
		break;
	case LIFE_DO_SEND_RESTORE:
		send_start(w, FROM_CHECKPOINT);
		break;
	case LIFE_DO_RECORD_RESTORE:
		restore(w, ev->node);
		break;
	case LIFE_DO_GIVE_UP_RECOVERY:
		send_order(w, SIM_KILL, w->journal.node, w->journal.gen);
		life_give(w, LIFE_ON_LOST);
		break;
	case LIFE_DO_PARK:
		park(w);
		break;
	case LIFE_DO_PLAN_REVIEW:
		l->has_review = l->parked.gen != 0;
		break;
	case LIFE_DO_RECORD_PARKING:
		life_give(w, LIFE_ON_STORED);
		break;
	case LIFE_DO_ACK_SAVED_COPY:
		send_order(w, SIM_ACK, l->parked.node, l->parked.gen);
		break;
	case LIFE_DO_CONFIRM_PARKING:
		life_record(w);
		l->has_review = 1;
		break;
	case LIFE_DO_RESUME:
		resume(w, ev->node);
		break;
	case LIFE_DO_NOTE_TROUBLE:
		l->has_trouble = 1;
		break;
	case LIFE_DO_TAKE_BACK:
		l->wants_pass = 1;
		break;
	case LIFE_DO_FORGET_JOURNAL:
		forget_journal(w);
		break;
	case LIFE_DO_DISTRUST_RECORD:
		l->parked.journal = 0;
		break;
	case LIFE_DO_FORGET_COPY:
		set_copy(w, ev->gen, NO_NODE);
		l->has_review = 1;
		break;
	case LIFE_DO_NOTE_RESUMED:
		unpark(w);
		life_record(w);
		break;
	case LIFE_DO_UNPARK:
	case LIFE_DO_UNPARK_FAILED:
		unpark(w);
		break;
	case LIFE_DO_WATCH_START:
	case LIFE_DO_CATCH_UP:
	case LIFE_DO_RECORD_KILL: /* world.must_end outlasts every daemon */
	case LIFE_DO_FAIL_CHECKPOINT:
	case LIFE_DO_BEGIN_SEARCH:
	case LIFE_DO_TAKE_FAMILY_BACK:
	case LIFE_DO_TELL_QUEUE:
	case LIFE_DO_BACK_OFF:
	case LIFE_DO_NOTHING:
	case LIFE_ACTIONS:
		break;
	}
}

/* --------------------------------------------------------------------------------- events */

static uint32_t facts_of(const struct world *w, enum life_event event)
{
	const struct sim_life *l = &w->life;
	const bool lacks_record =
		event == LIFE_ON_RESTARTED ? w->journal.is_unsafe : is_unstored(w);
	const struct {
		bool holds;
		enum life_fact fact;
	} all[] = {
		{lacks_record, LIFE_IF_UNSTORED},
		{l->is_queued && w->detached, LIFE_IF_NEEDS_DISK},
		{w->journal.node != NO_NODE, LIFE_IF_HAS_NODE},
		{w->arbiter.on, LIFE_IF_HAS_ARBITER},
		{l->recovers, LIFE_IF_RECOVERS},
		{l->is_leased, LIFE_IF_LEASED},
		{l->parked.gen, LIFE_IF_HAS_IMAGE},
		{l->has_trouble, LIFE_IF_HAS_TROUBLE},
		{l->parked.journal, LIFE_IF_KNOWS_JOURNAL},
	};
	uint32_t facts = 0;

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		facts |= all[i].holds ? all[i].fact : 0;
	return facts;
}

static uint32_t facts_of_copy(const struct world *w, unsigned int node, unsigned int gen)
{
	const struct sim_life *l = &w->life;
	const bool is_own = l->end_gen ? l->end_gen == gen && l->end_node == node
				       : w->journal.gen == gen && w->journal.node == node;

	return (is_own ? LIFE_IF_OWN_COPY : 0) | (l->parked.gen == gen ? LIFE_IF_SAVED_COPY : 0);
}

bool life_tell(struct world *w, enum life_event event, unsigned int node, unsigned int gen,
	       uint32_t facts)
{
	const struct event ev = {event, (uint8_t)node, (uint8_t)gen, facts};
	struct life l = machine_of(w);
	const enum life_action *action;

	if (sim_interrupt == 0)
		return false;
	action = run_table(&l, event, facts | facts_of(w, event) | facts_of_copy(w, node, gen));
	if (!action)
		return false;
	w->life.state = (uint8_t)l.state;
	w->life.is_killed = l.is_killed;
	for (; *action != LIFE_DO_NOTHING && sim_interrupt != 0; action++) {
		sim_interrupt -= w->life.is_on;
		perform(w, *action, &ev);
	}
	return true;
}

bool life_give(struct world *w, enum life_event event)
{
	return life_tell(w, event, NO_NODE, 0, 0);
}

static enum life_state loaded_state(const struct world *w)
{
	if (w->journal.gen || w->recall.on)
		return w->journal.is_starting ? LIFE_STARTING : LIFE_RUNNING;
	return w->life.end_gen || w->journal.phase || is_unstored(w) ? LIFE_ENDED : LIFE_GONE;
}

void life_load(struct world *w)
{
	struct sim_life *l = &w->life;

	l->state = (uint8_t)loaded_state(w);
	l->parked = w->journal.parked;
	l->is_leased = l->recovers;
	l->is_killed = l->never_ran = l->is_on_link = l->withholds_ack = 0;
	l->has_trouble = l->has_review = l->wants_pass = l->pass = 0;
	l->entry = l->is_queued ? LIFE_SUBMITTED : LIFE_GONE;
	life_give(w, w->recall.on ? LIFE_ON_REBOOTED : LIFE_ON_RESTARTED);
}

/* The entry may still be on disk when the try has long been running. */
void life_recover(struct world *w)
{
	if (w->must_end)
		life_give(w, LIFE_ON_KILL);
	if (!is_unstored(w))
		life_give(w, LIFE_ON_RELEASE);
	if (!w->journal.is_waiting && !life_is(w, LIFE_IS_STARTING))
		step_entry(w, LIFE_ON_FORGET);
	else
		step_entry(w, w->life.state == LIFE_GONE ? LIFE_ON_ACCEPTED : LIFE_ON_TRY_FOUND);
}

void life_kill(struct world *w)
{
	step_entry(w, LIFE_ON_DOOM);
	life_give(w, LIFE_ON_KILL);
}

void life_link_down(struct world *w, unsigned int node)
{
	if (w->journal.node != node)
		return;
	w->life.is_on_link = 0;
	life_give(w, LIFE_ON_LINK_LOST);
}

bool life_note_missing(struct world *w, unsigned int journal)
{
	const enum reconcile_start start = reconcile_start(
		(struct reconcile_path){w->life.is_on_link, w->journal.start_journal},
		(struct reconcile_path){1, journal});

	if (start == RECONCILE_START_UNDER_WAY)
		return false;
	if (journal && journal == w->life.parked.journal)
		life_give(w, LIFE_ON_NEVER_CAME);
	if (life_is(w, LIFE_IS_STARTING))
		w->life.never_ran = start == RECONCILE_START_LOST;
	return true;
}

/* A recovery that fails counts as refused, and is tried again. */
void life_start_result(struct world *w, unsigned int node, struct sim_msg msg)
{
	if (w->journal.gen != msg.gen || w->journal.node != node)
		return;
	if (msg.kind == SIM_STARTED) {
		w->nodes[node].held = 0;
		life_give(w, LIFE_ON_RUNS);
		life_give(w, LIFE_ON_CONTACT);
	} else if (!life_give(w, LIFE_ON_START_FAILED) && !life_is(w, LIFE_IS_PARKED)) {
		life_give(w, LIFE_ON_LOST);
	}
}

bool life_has_source(const struct world *w)
{
	const struct sim_life *l = &w->life;

	return l->recovers || (l->is_queued && !l->starts) || (l->image.saved && !l->image.runs);
}

void life_excuse(struct world *w, unsigned int node, bool is_given_up)
{
	const struct image *image = &w->life.image;
	const struct journal *j = is_local(w, node) && w->detached ? &w->disk : &w->journal;

	w->excused |= image->is_taken && !image->runs;
	w->excused |= j->node == node && j->is_starting;
	/* The node may yet take the image. After a reboot, home does not know which node may. */
	if (j->parked.gen && is_given_up)
		w->excused |= j->node == node || w->recall.on;
}

/* ---------------------------------------------------------------- what home does by itself */

static bool grant(struct world *w, unsigned int node)
{
	if (!has_link(w, node) || !step_entry(w, LIFE_ON_GRANTED))
		return false;
	w->life.granted_node = (uint8_t)node;
	if (w->life.entry == LIFE_TRYING)
		make_try(w, node);
	return true;
}

static bool answer_call(struct world *w)
{
	if (w->life.entry != LIFE_CALLED || !step_entry(w, LIFE_ON_DEPUTY_ASKS))
		return false;
	if (w->life.entry == LIFE_TRYING)
		make_try(w, w->life.granted_node);
	return true;
}

static bool end_doomed(struct world *w)
{
	if (w->life.entry != LIFE_DOOMED)
		return false;
	w->journal.is_waiting = 0;
	return step_entry(w, LIFE_ON_FORGET);
}

static bool set_hold(struct world *w, bool on)
{
	if (w->life.is_held == on || (on && (!w->journal.is_waiting || !w->budget.noise)))
		return false;
	w->budget.noise -= on;
	w->life.is_held = on;
	step_entry(w, LIFE_ON_CHANGED);
	return true;
}

static bool review(struct world *w)
{
	if (!w->life.has_review)
		return false;
	w->life.has_review = 0;
	life_give(w, w->life.is_killed ? LIFE_ON_FATAL_SIGNAL : LIFE_ON_REVIEW);
	return true;
}

/* A pass renames the image first, and reports that later. */
static bool advance_pass(struct world *w)
{
	struct sim_life *l = &w->life;
	const enum pass pass = l->pass;

	l->pass = PASS_NONE;
	if (pass == PASS_HAS_RENAMED) {
		life_tell(w, LIFE_ON_TAKEN_BACK, NO_NODE, l->image.next, 0);
	} else if (pass == PASS_HAS_MISSED && !l->wants_pass) {
		life_give(w, LIFE_ON_IMAGE_GONE);
	} else if (!l->wants_pass) {
		return false;
	} else if (l->image.saved == l->parked.gen &&
		   life_is(w, l->image.is_taken ? LIFE_TAKES_USED_IMAGE : LIFE_TAKES_IMAGE)) {
		l->image.is_taken = l->wants_pass = 0;
		l->image.next++;
		l->pass = PASS_HAS_RENAMED;
	} else {
		l->wants_pass = 0;
		l->pass = PASS_HAS_MISSED;
	}
	return true;
}

static bool renew_lease(struct world *w, unsigned int node, unsigned int slot)
{
	const struct node *n = &w->nodes[node];
	struct copy *c = &w->nodes[node].copies[slot];

	if (!w->life.recovers || c->lease || !guest_matters(c) || is_local(w, node) || !n->whole ||
	    !life_is(w, LIFE_GRANTS_LEASE) || w->journal.gen != c->gen || w->journal.node != node)
		return false;
	c->lease = w->life.is_leased = 1;
	return true;
}

/* A guest counts its lease from its request, so it has stopped when home's count ends. */
static bool outlast_lease(struct world *w)
{
	if (!w->life.is_leased || !life_is(w, LIFE_AWAITS_RECOVERY))
		return false;
	w->life.is_leased = 0;
	for (unsigned int i = 0; i < NODES * SLOTS; i++)
		w->nodes[i / SLOTS].copies[i % SLOTS].lease = 0;
	return true;
}

/* Gives the try an event, and returns true if that has changed its state. */
static bool try_event(struct world *w, enum life_event event, unsigned int node)
{
	const uint8_t before = w->life.state;

	return has_link(w, node) && life_tell(w, event, node, 0, 0) && w->life.state != before;
}

bool life_act(struct world *w, struct act act)
{
	switch (act.kind) {
	case ACT_GRANT:
		return grant(w, act.node);
	case ACT_ENTRY:
		return answer_call(w) || end_doomed(w) || step_entry(w, LIFE_ON_TIMER);
	case ACT_UNHOLD:
	case ACT_HOLD:
		return set_hold(w, act.kind == ACT_HOLD);
	case ACT_REVIEW:
		return review(w) || life_give(w, LIFE_ON_TIMER);
	case ACT_PASS:
		return advance_pass(w);
	case ACT_RESUME:
		return !w->life.is_killed && try_event(w, LIFE_ON_RESUME, act.node);
	case ACT_RENEW:
		return renew_lease(w, act.node, act.what);
	case ACT_RESTORE:
		return try_event(w, LIFE_ON_TICK, act.node);
	case ACT_OUTLAST:
		return outlast_lease(w);
	default:
		return false;
	}
}

void life_print(const struct world *w)
{
	const struct sim_life *l = &w->life;

	printf("  life: %s%s%s", life_state_name(l->state), l->is_killed ? ", killed" : "",
	       l->is_leased ? ", leased" : "");
	if (l->is_queued)
		printf("; entry %s, %d starts", life_state_name(l->entry), l->starts);
	if (l->image.saved)
		printf("; image %d.%d%s, %d runs", l->image.saved, l->image.next,
		       l->image.is_taken ? ".taken" : "", l->image.runs);
	printf("%s\n", is_unstored(w) ? "; not on disk" : "");
}
