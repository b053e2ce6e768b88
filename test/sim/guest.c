/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guests of the hand-over checker. Each drives the real table of policy/handover/, and models
 * only what its actions do to job, worker and mosix-store. A guest outlives its daemon. Images go
 * directly from guest to guest, bypassing the daemons.
 */
#include <string.h>

#include "policy/handover/guest_table.h"
#include "test/sim/life.h"
#include "test/sim/world.h"

static void step(struct copy *c, struct guest_event ev);

#define STEP(c, ...) step(c, (struct guest_event){.kind = GUEST_ON_##__VA_ARGS__})

static struct copy *copy_at(struct world *w, unsigned int node, unsigned int slot)
{
	return &w->nodes[node].copies[slot];
}

static struct guest_machine machine_of(const struct copy *c)
{
	return (struct guest_machine){
		.state = c->guest.state,
		.move = c->guest.in_move ? c->move : 0,
		.last_move = c->move,
		.last_committed = c->guest.last_committed,
	};
}

static enum handover_copy reported_state(const struct copy *c)
{
	const struct guest_machine m = machine_of(c);

	return guest_machine_copy(&m);
}

static bool is_alive(const struct copy *c)
{
	return c->body != BODY_FREE && c->body != BODY_GONE && c->body != BODY_REPORT;
}

static bool has_processes(const struct copy *c)
{
	return c->body == BODY_THAWED || c->body == BODY_FROZEN;
}

static bool is_loading(const struct copy *c)
{
	return c->guest.state == GUEST_LOADING || c->guest.state == GUEST_LOADED;
}

static bool has_store(const struct copy *c)
{
	return c->guest.store != STORE_NONE && c->guest.store != STORE_DONE;
}

/* True if the job depends on this copy, or may soon. */
bool guest_matters(const struct copy *c)
{
	return has_processes(c) || is_loading(c);
}

/* ------------------------------------------------------------------------------- actions */

/* Sends an event to the daemon. The event is lost if no daemon is connected. */
static void send_event(struct copy *c, unsigned int what, uint64_t move)
{
	if (c->connected)
		pipe_push(&c->up, (struct word){.what = (uint8_t)what, .move = (uint8_t)move});
}

/* Ends the guest and its processes, and sends @what as its last event. */
static void end_guest(struct copy *c, enum handover_guest_event what, uint64_t move)
{
	c->body = BODY_GONE;
	c->got = 0;
	memset(&c->guest, 0, sizeof(c->guest));
	memset(&c->down, 0, sizeof(c->down));
	send_event(c, what, move);
	if (!c->connected)
		copy_vanish(c);
}

static void set_freezer(struct copy *c, enum body body)
{
	if (body == BODY_THAWED && c->guest.worker == WORKER_HOLDS_JOB)
		sim_complain("a guest thaws a job that criu still holds");
	if (body == BODY_THAWED && c->guest.untidy)
		sim_complain("a guest thaws a job among the files of a dead worker");
	if (has_processes(c))
		c->body = (uint8_t)body;
	if (c->loan)
		c->loan = (uint8_t)body;
}

static void order_work(struct copy *c, enum work work)
{
	if (c->guest.worker == WORKER_NONE)
		sim_complain("a guest gives an order to a worker that is gone");
	c->guest.work = (uint8_t)work;
}

static void start_worker(struct copy *c, enum work work)
{
	if (c->guest.worker != WORKER_NONE)
		sim_complain("a guest has two workers");
	c->guest.worker = WORKER_IDLE;
	c->guest.work = (uint8_t)work;
}

static void answer_request(struct copy *c)
{
	if (c->guest.asked == 0)
		sim_complain("a guest answers for a checkpoint that nobody waits for");
	else
		c->guest.asked--;
}

static void send_failed(struct copy *c, uint64_t move)
{
	if (move) {
		send_event(c, HANDOVER_GUEST_FAILED, move);
		return;
	}
	c->guest.store = has_store(c) ? STORE_CANCELLED : STORE_NONE;
	answer_request(c);
}

static void start_store(struct copy *c)
{
	if (has_store(c)) {
		answer_request(c);
		return;
	}
	c->guest.store = STORE_OPEN;
	STEP(c, STORE_STARTED);
}

static void send_saved(struct copy *c)
{
	if (c->guest.store != STORE_DONE)
		sim_complain("a guest reports a checkpoint that is not on disk");
	c->guest.store = STORE_NONE;
	answer_request(c);
}

static void yield_to_move(struct copy *c, const struct guest_event *ev)
{
	const uint8_t before = c->guest.state;

	STEP(c, CANCEL);
	if (c->guest.state == before)
		sim_complain("a checkpoint does not give way to a move");
	else
		step(c, *ev);
}

/* This is one switch, so that the compiler asks for a model of each new action. */
static void perform(struct copy *c, enum guest_action action, const struct guest_event *ev)
{
	struct sim_guest *g = &c->guest;

	switch (action) {
	case GUEST_DO_COMPLAIN:
		sim_complain(ev->kind == GUEST_ON_BEGIN
				     ? "a guest is told to begin a second move"
				     : "a guest is told to commit what it has not voted for");
		break;
	case GUEST_DO_RELEASE:
	case GUEST_DO_DISMISS:
	case GUEST_DO_END:
		g->worker = WORKER_NONE;
		g->work = WORK_NONE;
		break;
	case GUEST_DO_SEND_FINISHED:
		send_event(c, HANDOVER_GUEST_FINISHED, ev->move);
		break;
	case GUEST_DO_LEAVE:
		end_guest(c, HANDOVER_GUEST_FINISHED, ev->move);
		break;
	case GUEST_DO_LEAVE_FAILED:
		c->ending = c->origin && !ev->move ? ENDS_UNSTARTED : c->ending;
		end_guest(c, ev->move ? HANDOVER_GUEST_FAILED : HANDOVER_GUEST_DIED, ev->move);
		break;
	case GUEST_DO_SEND_EXITED:
		send_event(c, HANDOVER_GUEST_ENDED, 0);
		break;
	case GUEST_DO_REFUSE_MOVE:
	case GUEST_DO_SEND_FAILED:
		send_failed(c, ev->move);
		break;
	case GUEST_DO_SEARCH:
		g->work = WORK_SEARCH;
		break;
	case GUEST_DO_START_WORKER:
		start_worker(c, WORK_START);
		break;
	case GUEST_DO_COPY:
		order_work(c, WORK_COPY);
		break;
	case GUEST_DO_PAUSE:
		set_freezer(c, BODY_FROZEN);
		order_work(c, WORK_PAUSE);
		break;
	case GUEST_DO_SEARCH_AGAIN:
		g->work = WORK_SEARCH_AGAIN;
		break;
	case GUEST_DO_FREEZE:
		set_freezer(c, BODY_FROZEN);
		g->work = WORK_SEARCH_FROZEN;
		break;
	case GUEST_DO_RETRY:
		g->work = WORK_TIMER;
		break;
	case GUEST_DO_DUMP:
		if (c->body == BODY_THAWED)
			sim_complain("a guest dumps a job that runs");
		order_work(c, WORK_SEND);
		g->worker = WORKER_HOLDS_JOB;
		break;
	case GUEST_DO_SEND_DUMPED:
		send_event(c, HANDOVER_GUEST_DUMPED, ev->move);
		break;
	case GUEST_DO_HOLD:
		set_freezer(c, BODY_FROZEN);
		break;
	case GUEST_DO_TELL_COMMIT:
		order_work(c, c->loan ? WORK_ABORT : WORK_COMMIT);
		break;
	case GUEST_DO_TELL_ABORT:
		order_work(c, WORK_ABORT);
		break;
	case GUEST_DO_KILL:
		c->body = BODY_EMPTY;
		STEP(c, KILLED);
		break;
	case GUEST_DO_DISCARD:
		c->body = BODY_EMPTY;
		break;
	case GUEST_DO_TIDY:
		g->untidy = 0;
		break;
	case GUEST_DO_UNPAUSE:
	case GUEST_DO_THAW:
	case GUEST_DO_RUN:
		set_freezer(c, BODY_THAWED);
		break;
	case GUEST_DO_REFUSE_SAVE:
		answer_request(c);
		break;
	case GUEST_DO_START_STORE:
		start_store(c);
		break;
	case GUEST_DO_YIELD:
		yield_to_move(c, ev);
		break;
	case GUEST_DO_AWAIT_STORE:
		if (!has_store(c))
			STEP(c, STORED);
		break;
	case GUEST_DO_SEND_SAVED:
		send_saved(c);
		break;
	case GUEST_DO_PARK:
		send_saved(c);
		c->body = BODY_EXITED;
		send_event(c, HANDOVER_GUEST_ENDED, 0);
		break;
	case GUEST_DO_REPORT_STEP:
		g->work = WORK_FAMILY;
		break;
	case GUEST_DO_TAKE_STEP:
		g->work = g->state == GUEST_FROZEN ? WORK_SEARCH_FROZEN : WORK_END_DUMP;
		if (g->state == GUEST_LOADING)
			g->work = WORK_RESTORE;
		break;
	case GUEST_DO_PREPARE:
		start_worker(c, WORK_PREPARE);
		break;
	case GUEST_DO_SEND_PREPARED:
		send_event(c, HANDOVER_GUEST_PREPARED, ev->move);
		order_work(c, WORK_RESTORE);
		break;
	case GUEST_DO_READ_STORE:
		c->got = 1;
		order_work(c, WORK_RESTORE);
		break;
	case GUEST_DO_SEND_READY:
		send_event(c, HANDOVER_GUEST_READY, ev->move);
		break;
	case GUEST_DO_SEND_STARTED:
		send_event(c, SAY_STARTED, 0);
		break;
	case GUEST_DO_BEGIN:
	case GUEST_DO_PASS_PACKETS:
	case GUEST_DO_SETTLE:
	case GUEST_DO_NOTHING:
	case GUEST_ACTIONS:
		break;
	}
}

/* Does what guest_step() does in mosix-guest, and records in sim_guest_rows which row it takes. */
static void step(struct copy *c, struct guest_event ev)
{
	struct guest_machine m = machine_of(c);
	const struct guest_row *row = guest_find_row(&m, &ev);
	const enum guest_action *action = guest_machine_step(&m, &ev);

	if (row)
		sim_guest_rows[row - guest_table()->rows] = 1;
	c->move = (uint8_t)(m.move ? m.move : m.last_move);
	c->guest.state = (uint8_t)m.state;
	c->guest.in_move = m.move != 0;
	c->guest.last_committed = !m.move && m.last_committed;
	for (; *action != GUEST_DO_NOTHING; action++)
		perform(c, *action, &ev);
}

void guest_create(struct copy *c, enum guest_event_kind first, unsigned int move)
{
	c->body = first == GUEST_ON_STARTED ? BODY_THAWED : BODY_EMPTY;
	step(c, (struct guest_event){.kind = first, .move = move});
}

/* -------------------------------------------------------------------- the work that follows */

/* Passes the images to mosix-store or to the destination. Returns false if nobody takes them. */
static bool send_images(struct world *w, struct copy *from)
{
	if (!from->guest.in_move) {
		from->guest.store = STORE_FILLED;
		return true;
	}
	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		struct copy *c = copy_at(w, i / SLOTS, i % SLOTS);

		if (c->guest.work == WORK_RESTORE && c->move == from->move) {
			c->got = 1;
			return true;
		}
	}
	return false;
}

static void complete_work(struct copy *c)
{
	static const enum guest_event_kind events[] = {
		[WORK_SEARCH] = GUEST_ON_MOVABLE,       [WORK_SEARCH_AGAIN] = GUEST_ON_MOVABLE,
		[WORK_SEARCH_FROZEN] = GUEST_ON_PACKED, [WORK_TIMER] = GUEST_ON_TIMER,
		[WORK_START] = GUEST_ON_WORKER_READY,   [WORK_COPY] = GUEST_ON_COPIED,
		[WORK_PAUSE] = GUEST_ON_GO_ON,          [WORK_END_DUMP] = GUEST_ON_DUMPED,
		[WORK_COMMIT] = GUEST_ON_WORKER_ENDED,  [WORK_ABORT] = GUEST_ON_WORKER_ENDED,
		[WORK_PREPARE] = GUEST_ON_WORKER_READY, [WORK_RESTORE] = GUEST_ON_RESTORED,
		[WORK_BORROW] = GUEST_ON_STARTED,       [WORK_FAMILY] = GUEST_ON_FAMILY_ORDER,
	};
	const enum work work = c->guest.work;
	struct guest_event ev = {.kind = events[work]};

	c->guest.work = work == WORK_PAUSE ? WORK_COPY : WORK_NONE;
	if (work == WORK_SEARCH && !has_processes(c))
		ev.kind = GUEST_ON_FAILED;
	if (work == WORK_COMMIT)
		c->body = BODY_EMPTY;
	if (work == WORK_RESTORE) {
		c->body = BODY_FROZEN;
		c->guest.worker = WORKER_NONE;
		c->got = 0;
	}
	step(c, ev);
}

/* A resuming copy takes its image just before it runs. Returns false if it has done so already. */
static bool take_image(struct world *w, struct copy *c)
{
	struct image *image = &w->life.image;

	if (c->has_image) {
		if (image->runs++)
			sim_complain("an image runs twice");
		return false;
	}
	c->has_image = image->next == c->gen && !image->is_taken;
	image->is_taken |= c->has_image;
	if (!c->has_image)
		STEP(c, WORKER_ENDED);
	return true;
}

static bool advance(struct world *w, struct copy *c)
{
	const enum work work = c->guest.work;

	if (c->body == BODY_EXITED && reported_state(c) == HANDOVER_COPY_RUNNING) {
		STEP(c, EXITED);
		return true;
	}
	if (work == WORK_NONE || (work == WORK_RESTORE && !c->got) ||
	    (work == WORK_FAMILY && !c->connected))
		return false;
	if (work == WORK_RESTORE && c->origin == FROM_IMAGE && take_image(w, c))
		return true;
	if (work != WORK_SEND) {
		complete_work(c);
		return true;
	}
	if (!send_images(w, c))
		return false;
	c->guest.work = WORK_END_DUMP;
	return true;
}

/* Takes the steps that need no action of their own; see world.close_up. Returns true. */
static bool hurry(struct world *w, struct copy *c)
{
	const unsigned int slow = 1u << WORK_SEARCH | 1u << WORK_SEND | 1u << WORK_END_DUMP |
				  1u << WORK_PREPARE | 1u << WORK_RESTORE;

	while (!w->close_up && !sim_violation && !(slow >> c->guest.work & 1) && advance(w, c))
		;
	return true;
}

bool guest_progress(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (w->hangs && c->gen == w->journal.gen && c->guest.worker == WORKER_HOLDS_JOB)
		return false;
	return advance(w, c) && hurry(w, c);
}

/* Sends a progress report, which is not a vote. */
bool guest_report(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!c->connected || c->up.count > 0 || !c->guest.in_move ||
	    (c->guest.work != WORK_SEND && c->guest.work != WORK_RESTORE))
		return false;
	send_event(c, HANDOVER_GUEST_PROGRESS, c->move);
	return true;
}

/*
 * Parks the copy in one step. Home orders that only without an arbiter, but a move may begin
 * meanwhile if an earlier daemon has sent the order.
 */
bool guest_park(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!w->budget.saves || c->guest.state != GUEST_RUNNING || c->body != BODY_THAWED ||
	    c->gen != w->journal.gen || !life_is(w, LIFE_RUNS) ||
	    (w->arbiter.on && w->arbiter.gen == c->gen))
		return false;
	w->budget.saves--;
	w->life.image = (struct image){.saved = c->gen, .next = (uint8_t)(c->gen + 1)};
	c->body = BODY_EXITED;
	c->ending = ENDS_SAVED;
	STEP(c, EXITED);
	return true;
}

/* The guest's last step of a parking. Here home takes it for the end of the job. */
static void park(struct world *w, struct copy *c)
{
	world_excuse(w, c);
	STEP(c, PARKED);
}

bool guest_detour(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest.work == WORK_SEARCH)
		c->guest.work = WORK_TIMER;
	else if (c->guest.work == WORK_COPY)
		STEP(c, PAUSE);
	else if (c->guest.work == WORK_SEARCH_FROZEN)
		STEP(c, BAD_MOMENT);
	else if (c->guest.work == WORK_END_DUMP && c->guest.store == STORE_DONE)
		park(w, c);
	else
		return false;
	return true;
}

bool guest_await_family(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);
	const enum work work = c->guest.work;

	if (c->guest.in_move ||
	    (work != WORK_SEARCH_FROZEN && work != WORK_END_DUMP && work != WORK_RESTORE))
		return false;
	STEP(c, FAMILY_STEP);
	return true;
}

bool guest_store_ends(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest.store == STORE_CANCELLED)
		return guest_store_fails(w, node, slot);
	if (c->guest.store != STORE_FILLED)
		return false;
	c->guest.store = STORE_DONE;
	STEP(c, STORED);
	return true;
}

/* ------------------------------------------------------------------- messages of the daemon */

/* Lets the guest handle the next command, even if the daemon that sent it has died since. */
bool guest_command(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);
	struct word word;

	if (c->down.count == 0)
		return false;
	word = pipe_pop(&c->down);
	if (word.what == HANDOVER_GUEST_BEGIN)
		STEP(c, BEGIN, .move = word.move, .valid = true);
	else if (word.what == HANDOVER_GUEST_COMMIT)
		STEP(c, COMMIT, .move = word.move);
	else if (word.what == HANDOVER_GUEST_ABORT)
		STEP(c, ABORT, .move = word.move);
	else
		end_guest(c, HANDOVER_GUEST_DIED, 0);
	return hurry(w, c);
}

/* Reconnects the guest to a restarted daemon, and discards unread commands of the old one. */
bool guest_hello(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!w->nodes[node].up || c->connected || c->body == BODY_FREE)
		return false;
	if (c->guest.state == GUEST_LOADED)
		return guest_die(w, node, slot);
	STEP(c, CANCEL);
	/* The new daemon knows of no family that waits. */
	if (c->guest.work == WORK_FAMILY)
		c->guest.work = WORK_NONE;
	c->connected = 1;
	memset(&c->down, 0, sizeof(c->down));
	pipe_push(&c->up, (struct word){
				  .what = SAY_HELLO,
				  .move = c->guest.in_move ? c->move : 0,
				  .state = (uint8_t)reported_state(c),
			  });
	return true;
}

/* A request may have been under way for any time, so it can come in any state. */
bool guest_save(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!is_alive(c) || !c->connected)
		return false;
	c->guest.asked++;
	STEP(c, SAVE);
	return true;
}

/* Gives the guest an event, and returns true if that has changed anything. */
static bool try_event(struct copy *c, enum guest_event_kind kind)
{
	const struct copy before = *c;

	if (is_alive(c))
		step(c, (struct guest_event){.kind = kind});
	return memcmp(&before, c, sizeof(before)) != 0;
}

bool guest_cancel(struct world *w, unsigned int node, unsigned int slot)
{
	return try_event(copy_at(w, node, slot), GUEST_ON_CANCEL);
}

/* Home repeats SIGKILL until the job has ended. A frozen or borrowed process does not get it. */
bool guest_signal(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);
	struct guest_machine m;
	bool changed;

	if (!w->killed || !c->connected || c->gen != w->journal.gen || node != w->journal.node)
		return false;
	changed = try_event(c, GUEST_ON_SIGKILL);
	m = machine_of(c);
	return (!guest_machine_is_frozen(&m) && !c->loan && guest_exit(w, node, slot)) || changed;
}

/* -------------------------------------------------------------------------------- faults */

/* Lets the worker fail, or else a step of the guest itself. */
bool guest_fail(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest.work == WORK_BORROW)
		return guest_die(w, node, slot);
	if (c->guest.work == WORK_NONE && (c->guest.worker == WORKER_NONE || !w->close_up))
		return false;
	w->excused |= is_loading(c) && !c->origin;
	/* After a reboot, home cannot learn that a taken image has not run. */
	w->excused |= is_loading(c) && c->has_image && w->nodes[w->home].journal > 1;
	if (c->guest.worker == WORKER_NONE)
		STEP(c, FAILED);
	else
		STEP(c, WORKER_ENDED);
	return hurry(w, c);
}

bool guest_worker_dies(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest.worker == WORKER_NONE)
		return false;
	w->excused |= is_loading(c) && !c->origin;
	c->guest.untidy = c->guest.worker == WORKER_HOLDS_JOB;
	STEP(c, WORKER_DIED);
	return true;
}

bool guest_store_fails(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!has_store(c))
		return false;
	c->guest.store = STORE_NONE;
	STEP(c, CANCEL);
	return true;
}

/* Models only the event. The freeze that follows ends with the next grant. */
bool guest_lose_lease(struct world *w, unsigned int node, unsigned int slot)
{
	return try_event(copy_at(w, node, slot), GUEST_ON_LEASE_LOST);
}

/* Ends the job's processes. The kernel can kill even frozen ones. */
bool guest_exit(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (w->close_up ? !has_processes(c) : c->body != BODY_THAWED)
		return false;
	world_excuse(w, c);
	c->body = BODY_EXITED;
	STEP(c, INIT_GONE);
	return hurry(w, c);
}

bool guest_die(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!is_alive(c))
		return false;
	world_excuse(w, c);
	end_guest(c, HANDOVER_GUEST_DIED, 0);
	return true;
}
