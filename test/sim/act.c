/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Defines the actions of the hand-over checker: normal work, in any order, and faults, while the
 * budget lasts. An action returns false and changes nothing if it is not possible now.
 */
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "test/sim/life.h"
#include "test/sim/split.h"
#include "test/sim/world.h"

static bool spend(uint8_t *budget)
{
	if (*budget == 0)
		return false;
	--*budget;
	return true;
}

/* Before the first move or checkpoint a fault would show nothing new. */
static bool has_begun(const struct world *w)
{
	return w->last_move != 0 || w->close_up || w->split.root || w->life.is_on;
}

static bool spend_fault(struct world *w)
{
	return has_begun(w) && spend(&w->budget.faults);
}

/* True if the daemon of @node can handle an event now. */
static bool is_free(const struct world *w, unsigned int node)
{
	return w->nodes[node].up && !(is_local(w, node) && home_is_writing(w));
}

static bool deliver_to_home(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (!is_free(w, w->home) || !n->home_sees || n->to_home.count == 0)
		return false;
	home_message(w, node, line_pop(&n->to_home));
	return true;
}

static bool deliver_to_node(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (!is_free(w, node) || !n->node_sees || n->to_node.count == 0)
		return false;
	node_message(w, node, line_pop(&n->to_node));
	return true;
}

static bool stale_arrives(struct world *w, unsigned int i)
{
	struct stale s = w->stale[i];
	unsigned int receiver = s.to_home ? w->home : s.node;

	if (!s.used || !is_free(w, receiver))
		return false;
	memset(&w->stale[i], 0, sizeof(w->stale[i]));
	if (s.to_home)
		home_message(w, s.node, s.msg);
	else
		node_message(w, s.node, s.msg);
	return true;
}

/* True if messages are queued on the link. A retry on top of them would show nothing new. */
static bool is_busy(const struct world *w, unsigned int node)
{
	return w->nodes[node].to_home.count + w->nodes[node].to_node.count > 1;
}

static bool home_timer(struct world *w)
{
	const struct arbiter *a = &w->arbiter;

	if (!is_free(w, w->home) || !a->on || a->timer == TIMER_OFF)
		return false;
	if (a->timer == TIMER_GIVE_UP) {
		if (!spend_fault(w))
			return false;
	} else if (is_busy(w, a->source) || is_busy(w, a->destination)) {
		return false;
	}
	w->arbiter.timer = TIMER_OFF;
	home_event(w, (struct handover_event){.kind = HANDOVER_TIMER});
	return true;
}

static bool copy_timer(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = &w->nodes[node].copies[slot];

	if (!is_free(w, node) || c->timer == TIMER_OFF)
		return false;
	if (c->timer == TIMER_GIVE_UP) {
		if (!spend_fault(w))
			return false;
	} else if (is_busy(w, node)) {
		return false;
	}
	c->timer = TIMER_OFF;
	node_event(w, node, slot, (struct handover_event){.kind = HANDOVER_TIMER});
	return true;
}

/*
 * Lets one end notice that the connection is gone. Messages in flight to that end are lost, except
 * one that may arrive later: the first if @keep is 1, the last if it is 2.
 */
static bool detect_cut(struct world *w, unsigned int node, bool at_home, unsigned int keep)
{
	struct node *n = &w->nodes[node];
	struct line *line = at_home ? &n->to_home : &n->to_node;
	uint8_t *sees = at_home ? &n->home_sees : &n->node_sees;

	if (is_local(w, node) || n->whole || !*sees || !is_free(w, at_home ? w->home : node))
		return false;
	if (keep != 0) {
		if (line->count < keep || w->last_move == 0 || !spend(&w->budget.noise))
			return false;
		stale_add(w, node, at_home, keep == 1 ? line->msg[0] : line->msg[line->count - 1]);
	}
	memset(line, 0, sizeof(*line));
	*sees = 0;
	if (at_home)
		home_link_down(w, node);
	else
		node_link(w, node, false);
	return true;
}

static bool connect_link(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (is_local(w, node) || n->whole || n->home_sees || n->node_sees || !is_free(w, w->home) ||
	    !is_free(w, node))
		return false;
	memset(&n->to_home, 0, sizeof(n->to_home));
	memset(&n->to_node, 0, sizeof(n->to_node));
	n->whole = 1;
	n->home_sees = 1;
	n->node_sees = 1;
	node_link(w, node, true);
	home_event(w, (struct handover_event){.kind = HANDOVER_LINK_UP, .node = node + 1});
	return true;
}

static bool cut_link(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (is_local(w, node) || !n->whole || !spend_fault(w))
		return false;
	n->whole = 0;
	return true;
}

/* Kills the daemon of @node. Messages that it sent may still arrive; unread ones are lost. */
static void kill_daemon(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	n->up = 0;
	n->list_due = 0;
	node_lost_daemon(w, node);
	if (!is_local(w, node)) {
		n->whole = 0;
		n->node_sees = 0;
		memset(&n->to_node, 0, sizeof(n->to_node));
		return;
	}
	memset(&w->arbiter, 0, sizeof(w->arbiter));
	memset(&n->to_node, 0, sizeof(n->to_node));
	for (unsigned int i = 0; i < NODES; i++) {
		memset(&w->nodes[i].to_home, 0, sizeof(w->nodes[i].to_home));
		if (is_local(w, i))
			continue;
		w->nodes[i].whole = 0;
		w->nodes[i].home_sees = 0;
	}
}

static bool crash(struct world *w, unsigned int node)
{
	if (!w->nodes[node].up || !spend_fault(w))
		return false;
	kill_daemon(w, node);
	return true;
}

/* Kills home's daemon after it has performed @count of the actions that a message triggers. */
static bool interrupt_home(struct world *w, unsigned int node, int count)
{
	struct world next = *w;

	if (!spend_fault(&next))
		return false;
	sim_interrupt = count;
	if (!deliver_to_home(&next, node) || sim_interrupt != 0) {
		sim_interrupt = -1;
		return false;
	}
	sim_interrupt = -1;
	kill_daemon(&next, next.home);
	*w = next;
	return true;
}

/* Cuts the power of @node. At home, this kills the deputy too. */
static bool cut_power(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (!spend_fault(w))
		return false;
	for (size_t i = 0; i < SLOTS; i++)
		world_excuse(w, &n->copies[i]);
	life_excuse(w, node, false);
	n->journal += w->life.is_on;
	if (n->up)
		kill_daemon(w, node);
	memset(n->copies, 0, sizeof(n->copies));
	if (is_local(w, node) && w->detached) {
		home_reboot(w);
	} else if (is_local(w, node)) {
		w->must_end = 1;
		w->excused = 1;
	}
	return true;
}

static bool sync_journal(struct world *w)
{
	if (!w->detached || !is_free(w, w->home) || w->recall.on ||
	    !memcmp(&w->disk, &w->journal, sizeof(w->disk)))
		return false;
	w->disk = w->journal;
	life_give(w, LIFE_ON_STORED);
	return true;
}

static bool restart_daemon(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (n->up)
		return false;
	n->up = 1;
	if (is_local(w, node)) {
		n->list_due = 1;
		home_restart(w);
	}
	return true;
}

static bool start_move(struct world *w, unsigned int destination)
{
	if (!is_free(w, w->home) || !home_can_move(w, destination) || !spend(&w->budget.moves))
		return false;
	home_start(w, destination);
	return true;
}

static bool declare_dead(struct world *w, unsigned int node)
{
	struct node *n = &w->nodes[node];

	if (is_local(w, node) || n->home_sees || !is_free(w, w->home) || !spend_fault(w))
		return false;
	for (size_t i = 0; i < SLOTS; i++)
		world_excuse(w, &n->copies[i]);
	life_excuse(w, node, true);
	n->held = w->detached && !w->life.recovers;
	home_node_dead(w, node);
	return true;
}

static bool deputy_dies(struct world *w)
{
	if (w->must_end || !is_free(w, w->home) || !spend(&w->budget.ends))
		return false;
	w->must_end = 1;
	w->excused = 1;
	life_kill(w);
	return true;
}

static bool user_kills(struct world *w)
{
	if (w->killed || !is_free(w, w->home) || !spend(&w->budget.ends))
		return false;
	w->killed = 1;
	w->excused = 1;
	home_event(w, (struct handover_event){.kind = HANDOVER_ABORT});
	return true;
}

static bool duplicate_message(struct world *w, unsigned int node, bool at_home)
{
	const struct line *line = at_home ? &w->nodes[node].to_home : &w->nodes[node].to_node;

	if (is_local(w, node) || line->count == 0 || w->last_move == 0 || !spend(&w->budget.noise))
		return false;
	stale_add(w, node, at_home, line->msg[0]);
	return true;
}

static bool finish_persist(struct world *w, bool ok)
{
	if (!w->nodes[w->home].up || !home_is_writing(w))
		return false;
	if (!ok && !spend_fault(w))
		return false;
	home_persisted(w, ok);
	return true;
}

static bool spend_on_guest(struct world *w,
			   bool (*what)(struct world *, unsigned int, unsigned int),
			   uint8_t *budget, struct act act)
{
	return has_begun(w) && *budget > 0 && what(w, act.node, act.what) && spend(budget);
}

static bool give_up(struct world *w)
{
	if (!w->arbiter.on || !is_free(w, w->home) || !spend_fault(w))
		return false;
	home_event(w, (struct handover_event){.kind = HANDOVER_ABORT});
	return true;
}

static bool read_word(struct world *w, struct act act)
{
	const struct copy *c = &w->nodes[act.node].copies[act.what];

	if (!is_free(w, act.node) || c->up.count == 0)
		return false;
	node_guest_word(w, act.node, act.what);
	return true;
}

static bool perform(struct world *w, struct act act)
{
	switch ((enum act_kind)act.kind) {
	case ACT_TO_HOME:
		return deliver_to_home(w, act.node);
	case ACT_TO_NODE:
		return deliver_to_node(w, act.node);
	case ACT_STALE:
		return stale_arrives(w, act.what);
	case ACT_WORD:
		return read_word(w, act);
	case ACT_COMMAND:
		return guest_command(w, act.node, act.what);
	case ACT_LIST:
		return is_free(w, act.node) && node_send_list(w, act.node);
	case ACT_HELLO:
		return guest_hello(w, act.node, act.what);
	case ACT_PROGRESS:
		return guest_progress(w, act.node, act.what);
	case ACT_PERSISTED:
		return finish_persist(w, true);
	case ACT_SYNC:
		return sync_journal(w);
	case ACT_HOME_TIMER:
		return home_timer(w);
	case ACT_TIMER:
		return copy_timer(w, act.node, act.what);
	case ACT_DETECT_HOME:
		return detect_cut(w, act.node, true, act.what);
	case ACT_DETECT_NODE:
		return detect_cut(w, act.node, false, act.what);
	case ACT_CONNECT:
		return connect_link(w, act.node);
	case ACT_RESTART:
		return restart_daemon(w, act.node);
	case ACT_ASK:
		return is_free(w, w->home) && split_ask(w);
	case ACT_ROOT:
		return split_root_step(w);
	case ACT_GRANT:
	case ACT_ENTRY:
	case ACT_UNHOLD:
	case ACT_REVIEW:
	case ACT_PASS:
	case ACT_RESUME:
	case ACT_RENEW:
	case ACT_RESTORE:
	case ACT_OUTLAST:
	case ACT_HOLD:
		return w->life.is_on && is_free(w, w->home) && life_act(w, act);
	case ACT_PARK:
		return w->life.is_on && guest_park(w, act.node, act.what);
	case ACT_START:
		return start_move(w, act.node);
	case ACT_FAIL:
		return spend_on_guest(w, guest_fail, &w->budget.faults, act);
	case ACT_EXIT:
		return spend_on_guest(w, guest_exit, &w->budget.ends, act);
	case ACT_DIE:
		return spend_on_guest(w, guest_die, &w->budget.faults, act);
	case ACT_GIVE_UP:
		return give_up(w);
	case ACT_KILL:
		return deputy_dies(w);
	case ACT_NOT_PERSISTED:
		return finish_persist(w, false);
	case ACT_CUT:
		return cut_link(w, act.node);
	case ACT_CRASH:
		return crash(w, act.node);
	case ACT_INTERRUPT:
		return interrupt_home(w, act.node, act.what + 1);
	case ACT_POWER:
		return cut_power(w, act.node);
	case ACT_DEAD:
		return declare_dead(w, act.node);
	case ACT_TWICE:
		return duplicate_message(w, act.node, act.what);
	case ACT_REPORT:
		return spend_on_guest(w, guest_report, &w->budget.noise, act);
	case ACT_SIGKILL:
		return user_kills(w);
	case ACT_SAVE:
		return spend_on_guest(w, guest_save, &w->budget.saves, act);
	case ACT_CANCEL:
		return spend_on_guest(w, guest_cancel, &w->budget.faults, act);
	case ACT_STORE_FAILS:
		return spend_on_guest(w, guest_store_fails, &w->budget.faults, act);
	case ACT_DETOUR:
		return spend_on_guest(w, guest_detour, &w->budget.noise, act);
	case ACT_FAMILY:
		return spend_on_guest(w, guest_await_family, &w->budget.noise, act);
	case ACT_WORKER_DIES:
		return spend_on_guest(w, guest_worker_dies, &w->budget.faults, act);
	case ACT_LEASE:
		return spend_on_guest(w, guest_lose_lease, &w->budget.faults, act);
	case ACT_SIGNAL:
		return guest_signal(w, act.node, act.what);
	case ACT_STORE_ENDS:
		return guest_store_ends(w, act.node, act.what);
	case ACT_KINDS:
		break;
	}
	return false;
}

bool act_do(struct world *w, struct act act)
{
	if (!perform(w, act))
		return false;
	home_settle(w);
	if (w->split.root)
		split_observe(w);
	return true;
}

/* Returns how many kinds of action can happen in @w. */
static enum act_kind kinds_of(const struct world *w)
{
	return w->close_up ? ACT_KINDS : ACT_SIGKILL;
}

/* The order matters: any possible work comes first, and time passes only when there is none. */
bool act_work(struct world *w)
{
	static const enum act_kind order[] = {
		ACT_RESTART,    ACT_DETECT_HOME, ACT_DETECT_NODE, ACT_PERSISTED, ACT_SYNC,
		ACT_LIST,       ACT_HELLO,       ACT_WORD,        ACT_COMMAND,   ACT_CONNECT,
		ACT_STALE,      ACT_TO_NODE,     ACT_TO_HOME,     ACT_PROGRESS,  ACT_ASK,
		ACT_ROOT,       ACT_UNHOLD,      ACT_ENTRY,       ACT_GRANT,     ACT_REVIEW,
		ACT_PASS,       ACT_RESUME,      ACT_RENEW,       ACT_RESTORE,   ACT_OUTLAST,
		ACT_STORE_ENDS, ACT_SIGNAL,
	};

	for (size_t k = 0; k < ARRAY_SIZE(order) && order[k] < kinds_of(w); k++)
		for (uint8_t node = 0; node < NODES; node++)
			for (uint8_t what = 0; what < SLOTS; what++)
				if (act_do(w, (struct act){(uint8_t)order[k], node, what}))
					return true;
	return false;
}

enum scope { ONCE, EACH_NODE, EACH_SLOT, EACH_STALE };

/* For each kind of action: its text in traces, its scope, and its number of variants. */
static const struct {
	const char *name;
	enum scope scope;
	uint8_t ways;
} kinds[ACT_KINDS] = {
	[ACT_TO_HOME] = {"home reads a message from", EACH_NODE, 1},
	[ACT_TO_NODE] = {"a message from home is read by", EACH_NODE, 1},
	[ACT_STALE] = {"a stale message arrives", EACH_STALE, 1},
	[ACT_WORD] = {"daemon reads a message from its guest:", EACH_SLOT, 1},
	[ACT_COMMAND] = {"guest reads a command from its daemon:", EACH_SLOT, 1},
	[ACT_LIST] = {"GuestList is sent by", EACH_NODE, 1},
	[ACT_HELLO] = {"guest finds the new daemon:", EACH_SLOT, 1},
	[ACT_PROGRESS] = {"guest makes progress:", EACH_SLOT, 1},
	[ACT_PERSISTED] = {"the journal is written", ONCE, 1},
	[ACT_SYNC] = {"the journal reaches the disk", ONCE, 1},
	[ACT_HOME_TIMER] = {"the arbiter's timer fires", ONCE, 1},
	[ACT_TIMER] = {"timer fires:", EACH_SLOT, 1},
	[ACT_DETECT_HOME] = {"home sees that the link is cut:", EACH_NODE, 3},
	[ACT_DETECT_NODE] = {"the link is seen to be cut by", EACH_NODE, 3},
	[ACT_CONNECT] = {"link comes up:", EACH_NODE, 1},
	[ACT_RESTART] = {"daemon is restarted:", EACH_NODE, 1},
	[ACT_ASK] = {"home handles a SplitRequest", ONCE, 1},
	[ACT_ROOT] = {"the root's guest takes a step", ONCE, 1},
	[ACT_GRANT] = {"the waiting job is granted", EACH_NODE, 1},
	[ACT_ENTRY] = {"the waiting job takes its next step", ONCE, 1},
	[ACT_UNHOLD] = {"the user releases the waiting job", ONCE, 1},
	[ACT_REVIEW] = {"a timer of the parked job fires", ONCE, 1},
	[ACT_PASS] = {"the pass over the images advances", ONCE, 1},
	[ACT_RESUME] = {"the parked job is sent to", EACH_NODE, 1},
	[ACT_RENEW] = {"a lease is granted:", EACH_SLOT, 1},
	[ACT_RESTORE] = {"the lost job may be restored on", EACH_NODE, 1},
	[ACT_OUTLAST] = {"the last lease expires", ONCE, 1},
	[ACT_HOLD] = {"the user holds the waiting job back", ONCE, 1},
	[ACT_PARK] = {"the copy is parked:", EACH_SLOT, 1},
	[ACT_START] = {"a move is requested to", EACH_NODE, 1},
	[ACT_FAIL] = {"dump or restore fails:", EACH_SLOT, 1},
	[ACT_EXIT] = {"the job exits:", EACH_SLOT, 1},
	[ACT_DIE] = {"guest is killed:", EACH_SLOT, 1},
	[ACT_GIVE_UP] = {"the user cancels the move", ONCE, 1},
	[ACT_KILL] = {"the deputy dies", ONCE, 1},
	[ACT_NOT_PERSISTED] = {"the journal cannot be written", ONCE, 1},
	[ACT_CUT] = {"link is cut:", EACH_NODE, 1},
	[ACT_CRASH] = {"daemon is killed:", EACH_NODE, 1},
	[ACT_INTERRUPT] = {"home's daemon is killed handling a message from", EACH_NODE, 4},
	[ACT_POWER] = {"node loses power:", EACH_NODE, 1},
	[ACT_DEAD] = {"node is declared dead:", EACH_NODE, 1},
	[ACT_REPORT] = {"guest reports progress:", EACH_SLOT, 1},
	[ACT_TWICE] = {"the next message will come twice:", EACH_NODE, 2},
	[ACT_SIGKILL] = {"the user sends SIGKILL", ONCE, 1},
	[ACT_SAVE] = {"a checkpoint is requested:", EACH_SLOT, 1},
	[ACT_CANCEL] = {"the checkpoint is cancelled:", EACH_SLOT, 1},
	[ACT_STORE_FAILS] = {"mosix-store fails:", EACH_SLOT, 1},
	[ACT_DETOUR] = {"guest pauses the job or waits:", EACH_SLOT, 1},
	[ACT_FAMILY] = {"guest waits for its family:", EACH_SLOT, 1},
	[ACT_WORKER_DIES] = {"worker is killed:", EACH_SLOT, 1},
	[ACT_LEASE] = {"lease ends:", EACH_SLOT, 1},
	[ACT_SIGNAL] = {"SIGKILL reaches the guest:", EACH_SLOT, 1},
	[ACT_STORE_ENDS] = {"mosix-store ends:", EACH_SLOT, 1},
};

size_t act_list(const struct world *w, struct act ret[ACTS_MAX])
{
	size_t count = 0;

	for (uint8_t kind = 0; kind < kinds_of(w); kind++) {
		uint8_t nodes = kinds[kind].scope == EACH_NODE || kinds[kind].scope == EACH_SLOT
					? NODES
					: 1;
		uint8_t ways = kinds[kind].ways;

		if ((kind == ACT_ASK || kind == ACT_ROOT) && !w->split.root)
			continue;
		if (kind >= ACT_GRANT && kind <= ACT_PARK && !w->life.is_on)
			continue;
		if (kinds[kind].scope == EACH_SLOT)
			ways = SLOTS;
		else if (kinds[kind].scope == EACH_STALE)
			ways = STALE;
		for (uint8_t node = 0; node < nodes; node++)
			for (uint8_t what = 0; what < ways; what++)
				ret[count++] = (struct act){kind, node, what};
	}
	return count;
}

void act_print(struct act act)
{
	printf("%s", kinds[act.kind].name);
	if (kinds[act.kind].scope == EACH_NODE || kinds[act.kind].scope == EACH_SLOT)
		printf(" n%d", act.node + 1);
	if (kinds[act.kind].scope == EACH_SLOT || kinds[act.kind].ways > 1)
		printf(" (%d)", act.what);
	printf("\n");
}
