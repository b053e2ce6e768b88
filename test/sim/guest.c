/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Models the guests in the hand-over checker. A guest outlives its daemon, obeys it and never
 * decides. Images go directly from guest to guest, bypassing the daemons.
 */
#include <string.h>

#include "test/sim/world.h"

static struct copy *copy_at(struct world *w, unsigned int node, unsigned int slot)
{
	return &w->nodes[node].copies[slot];
}

/* Sends an event to the daemon. The event is lost if no daemon is connected. */
static void send_event(struct copy *c, enum handover_guest_event what, unsigned int move)
{
	if (c->connected)
		pipe_push(&c->up, (struct word){.what = (uint8_t)what, .move = (uint8_t)move});
}

/* Ends the guest and its processes, and sends @what as its last event. */
static void end_guest(struct copy *c, enum handover_guest_event what, unsigned int move)
{
	c->guest = GUEST_GONE;
	c->got = 0;
	memset(&c->down, 0, sizeof(c->down));
	send_event(c, what, move);
	if (!c->connected)
		memset(c, 0, sizeof(*c));
}

static void begin_dump(struct copy *c, const struct word *word)
{
	if (c->guest != GUEST_RUNNING)
		return;
	c->guest = GUEST_DUMPING;
	c->move = word->move;
}

static void commit_move(struct copy *c, const struct word *word)
{
	if (c->move != word->move)
		return;
	if (c->guest == GUEST_DUMPED) {
		end_guest(c, HANDOVER_GUEST_FINISHED, c->move);
	} else if (c->guest == GUEST_READY) {
		c->guest = GUEST_RUNNING;
		c->got = 0;
		send_event(c, HANDOVER_GUEST_FINISHED, c->move);
	} else {
		sim_complain("a guest is told to commit what it has not voted for");
	}
}

static void abort_move(struct copy *c, const struct word *word)
{
	if (c->move != word->move)
		return;
	switch ((enum guest)c->guest) {
	case GUEST_DUMPING:
	case GUEST_FROZEN:
	case GUEST_SENT:
	case GUEST_DUMPED:
		c->guest = GUEST_RUNNING;
		send_event(c, HANDOVER_GUEST_FINISHED, c->move);
		break;
	case GUEST_PREPARING:
	case GUEST_RESTORING:
	case GUEST_READY:
		end_guest(c, HANDOVER_GUEST_FINISHED, c->move);
		break;
	case GUEST_RUNNING: /* it failed and resumed before the abort arrived */
	case GUEST_ENDED:
	case GUEST_FREE:
	case GUEST_GONE:
		break;
	}
}

/* Lets the guest handle the next command, even if the daemon that sent it has died since. */
bool guest_command(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);
	struct word word;

	if (c->down.count == 0)
		return false;
	word = pipe_pop(&c->down);
	switch (word.what) {
	case HANDOVER_GUEST_BEGIN:
		begin_dump(c, &word);
		break;
	case HANDOVER_GUEST_COMMIT:
		commit_move(c, &word);
		break;
	case HANDOVER_GUEST_ABORT:
		abort_move(c, &word);
		break;
	case TELL_KILL:
		end_guest(c, HANDOVER_GUEST_DIED, 0);
		break;
	default:
		break;
	}
	return true;
}

/* Returns the state that GuestHello reports. */
static enum handover_copy reported_state(const struct copy *c)
{
	switch ((enum guest)c->guest) {
	case GUEST_RUNNING:
		return HANDOVER_COPY_RUNNING;
	case GUEST_DUMPING:
	case GUEST_FROZEN:
	case GUEST_SENT:
		return HANDOVER_COPY_DUMPING;
	case GUEST_DUMPED:
		return HANDOVER_COPY_DUMPED;
	case GUEST_PREPARING:
	case GUEST_RESTORING:
		return HANDOVER_COPY_RESTORING;
	case GUEST_READY:
		return HANDOVER_COPY_READY;
	case GUEST_ENDED:
		return HANDOVER_COPY_ENDED;
	case GUEST_FREE:
	case GUEST_GONE:
		break;
	}
	return HANDOVER_COPY_UNKNOWN;
}

/* Reconnects the guest to a restarted daemon, and discards unread commands of the old one. */
bool guest_hello(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!w->nodes[node].up || c->connected || c->guest == GUEST_FREE)
		return false;
	c->connected = 1;
	memset(&c->down, 0, sizeof(c->down));
	pipe_push(&c->up, (struct word){
				  .what = SAY_HELLO,
				  .move = c->move,
				  .state = (uint8_t)reported_state(c),
			  });
	return true;
}

/* Returns the guest that receives the images of @move, or NULL. */
static struct copy *find_receiver(struct world *w, unsigned int move)
{
	for (unsigned int i = 0; i < NODES * SLOTS; i++) {
		struct copy *c = copy_at(w, i / SLOTS, i % SLOTS);

		if (c->guest == GUEST_RESTORING && c->move == move)
			return c;
	}
	return NULL;
}

bool guest_progress(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);
	struct copy *other;

	switch ((enum guest)c->guest) {
	case GUEST_DUMPING:
		c->guest = GUEST_FROZEN;
		return true;
	case GUEST_FROZEN:
		other = find_receiver(w, c->move);
		if (!other)
			return false;
		other->got = 1;
		c->guest = GUEST_SENT;
		return true;
	case GUEST_SENT:
		c->guest = GUEST_DUMPED;
		send_event(c, HANDOVER_GUEST_DUMPED, c->move);
		return true;
	case GUEST_PREPARING:
		c->guest = GUEST_RESTORING;
		send_event(c, HANDOVER_GUEST_PREPARED, c->move);
		return true;
	case GUEST_RESTORING:
		if (!c->got)
			return false;
		c->guest = GUEST_READY;
		send_event(c, HANDOVER_GUEST_READY, c->move);
		return true;
	case GUEST_RUNNING:
	case GUEST_DUMPED:
	case GUEST_READY:
	case GUEST_ENDED:
	case GUEST_FREE:
	case GUEST_GONE:
		break;
	}
	return false;
}

/* Sends a progress report, which is not a vote. */
bool guest_report(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (!c->connected || c->up.count > 0 ||
	    (c->guest != GUEST_FROZEN && c->guest != GUEST_RESTORING))
		return false;
	send_event(c, HANDOVER_GUEST_PROGRESS, c->move);
	return true;
}

/* Lets the worker fail or be killed before the vote. */
bool guest_fail(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	switch ((enum guest)c->guest) {
	case GUEST_DUMPING:
	case GUEST_FROZEN:
	case GUEST_SENT:
		c->guest = GUEST_RUNNING;
		send_event(c, HANDOVER_GUEST_FAILED, c->move);
		return true;
	case GUEST_PREPARING:
	case GUEST_RESTORING:
		end_guest(c, HANDOVER_GUEST_FAILED, c->move);
		return true;
	case GUEST_RUNNING:
	case GUEST_DUMPED:
	case GUEST_READY:
	case GUEST_ENDED:
	case GUEST_FREE:
	case GUEST_GONE:
		break;
	}
	return false;
}

bool guest_exit(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest != GUEST_RUNNING && c->guest != GUEST_DUMPING)
		return false;
	c->guest = GUEST_ENDED;
	send_event(c, HANDOVER_GUEST_ENDED, 0);
	return true;
}

/* True if the job depends on this copy, or may soon. */
bool guest_matters(const struct copy *c)
{
	return c->guest == GUEST_RUNNING || c->guest == GUEST_DUMPING || c->guest == GUEST_FROZEN ||
	       c->guest == GUEST_SENT || c->guest == GUEST_DUMPED || c->guest == GUEST_READY;
}

bool guest_die(struct world *w, unsigned int node, unsigned int slot)
{
	struct copy *c = copy_at(w, node, slot);

	if (c->guest == GUEST_FREE || c->guest == GUEST_GONE)
		return false;
	if (guest_matters(c))
		w->excused = 1;
	end_guest(c, HANDOVER_GUEST_DIED, 0);
	return true;
}
