/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The source and the destination of a move. Passes the state machine's commands to the guest, which
 * does the work, and turns the guest's reports into events. The destination starts the new guest,
 * or refuses the job if the node has no room or balancing does not admit it. When a guest
 * reconnects, its machine is rebuilt or brought up to date.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/channel.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_state.h"
#include "daemon/moves/move_priv.h"
#include "daemon/sample/sample.h"

static uint32_t copy_gen(enum handover_role role, const struct handover_ref *ref)
{
	return role == HANDOVER_SOURCE ? ref->gen - 1 : ref->gen;
}

static struct copy *copy_of(struct move *mv)
{
	return copies_find(mv->d, mv->machine.ref.job,
			   copy_gen(mv->machine.role, &mv->machine.ref));
}

/* Returns the state of the move's copy on this node, even if its guest is in another move. */
static enum handover_copy copy_here(struct mosixd *d, enum handover_role role,
				    const struct handover_ref *ref)
{
	struct copy *c = copies_find(d, ref->job, copy_gen(role, ref));

	if (!c)
		return HANDOVER_COPY_ABSENT;
	return c->state_known ? copy_state(c->state) : HANDOVER_COPY_UNKNOWN;
}

static struct move *participant_new(struct mosixd *d, enum handover_role role,
				    const struct handover_ref *ref)
{
	struct move *mv = move_new(d);
	uint32_t home = jobid_home(ref->job);

	if (!mv)
		return NULL;
	if (role == HANDOVER_SOURCE)
		handover_source_init(&mv->machine, home, ref, copy_here(d, role, ref));
	else
		handover_destination_init(&mv->machine, home, ref, copy_here(d, role, ref));
	move_register(mv);
	return mv;
}

struct move *participant_for(struct mosixd *d, enum handover_role role,
			     const struct handover_ref *ref)
{
	struct move *mv = move_find(d, role, jobid_home(ref->job), ref->move);

	return mv ? mv : participant_new(d, role, ref);
}

/* ------------------------------------------------------------------ to the guest */

static void post_failed(struct move *mv, const struct err *e)
{
	const struct handover_event ev = {
		.kind = HANDOVER_GUEST,
		.guest = HANDOVER_GUEST_FAILED,
		.refused = true,
		ERR_FIELDS(*e),
	};

	/* The caller is inside a step, so the event is queued until that step ends. */
	move_step(mv, &ev);
}

static void begin_source(struct move *mv)
{
	const struct node *n = nodes_find(mv->d, mv->begin->destination);
	struct copy *c = copy_of(mv);
	char address[INET_ADDRSTRLEN];
	struct err e;

	if (!n || !node_is_known(n)) {
		err_set(&e, 0, "%s does not know node %u", node_title(mv->d, mv->d->config.self),
			mv->begin->destination);
		post_failed(mv, &e);
		return;
	}
	if (c->ends_with_node) {
		err_set(&e, 0, "It has been told to end, because its node shuts down");
		post_failed(mv, &e);
		return;
	}
	FAIL_POINT("daemon/source/begin");
	inet_ntop(AF_INET, &n->addr, address, sizeof(address));
	free(mv->begin->address);
	mv->begin->address = strdup(address);
	mv->begin->has_port = true;
	mv->begin->port = n->port;
	mv->begin->urgent = ASK(c->d, is_urgent, c);
	mv->begin->has_unless_listening = true;
	mv->begin->unless_listening = ASK(c->d, keeps_listener, c, mv->begin->destination);
	mv->begin->has_urgent = mv->begin->has_bandwidth = mv->begin->has_downtime = true;
	mv->begin->bandwidth = mv->d->config.conf.move_bandwidth;
	mv->begin->downtime = mv->d->config.conf.move_downtime;
	copy_set_state(c, MOSIX__GUEST_STATE__GUEST_DUMPING);
	c->move_number = mv->machine.ref.move;
	c->move_peer = mv->begin->destination;
	copy_write_record(c);
	if (copy_send(c, MOSIX__MSG_TYPE__MSG_MOVE_BEGIN, &mv->begin->base) < 0) {
		copy_set_state(c, MOSIX__GUEST_STATE__GUEST_RUNNING);
		c->move_number = 0;
		err_set(&e, 0, "The job's guest process does not answer; try again");
		post_failed(mv, &e);
	}
}

/*
 * Asks the balancer to admit the job of an automatic move, which may have been decided on stale
 * numbers. A user's move needs no admission.
 */
static int check_admission(const struct move *mv, struct err *e)
{
	const Mosix__MovePrepare *m = mv->prepare;
	struct job_facts j = {.job = m->job, .home = mv->machine.home};
	int r;

	r = m->needs_room ? ASK(mv->d, take_room, mv->d, j.home, m->spec, 0, e) : 0;
	if (!m->automatic)
		return r;
	/* A non-zero age marks a running job, which unlike a new one need not come here. */
	j.age_ms = 1;
	j.demand = m->demand;
	j.memory = (uint32_t)(m->memory >> 20);
	j.job_class = m->spec->job_class <= JOB_CLASS_MAX ? (uint8_t)m->spec->job_class : 0;
	if (r == 0)
		r = ASK(mv->d, admit_job, mv->d, &j, m->claimed_load, e);
	if (r < 0 && m->source != mv->d->config.self)
		advertised_load_send(mv->d, m->source);
	return r;
}

static void begin_destination(struct move *mv)
{
	struct copy *c = NULL;
	struct err e;
	int r;

	FAIL_POINT("daemon/destination/prepare");
	r = copies_check_room(mv->d, mv->machine.home, mv->prepare->spec, mv->prepare->source, &e);
	if (r == 0)
		r = check_admission(mv, &e);
	if (r == 0)
		r = copy_start(mv->d, mv->prepare->spec, mv->machine.ref.job, mv->machine.ref.gen,
			       MOSIX__GUEST_STATE__GUEST_RESTORING, &c, &e);
	if (r < 0) {
		post_failed(mv, &e);
		return;
	}
	c->move_number = mv->machine.ref.move;
	c->move_peer = mv->prepare->source;
	c->arriving_mib = mib(mv->prepare->memory);
	copy_write_record(c);
	copy_send(c, MOSIX__MSG_TYPE__MSG_MOVE_PREPARE, &mv->prepare->base);
}

static void send_decision_to_guest(struct move *mv, bool commit)
{
	Mosix__MoveDecision m = MOSIX__MOVE_DECISION__INIT;
	struct copy *c = copy_of(mv);

	if (!c)
		return;
	PUT_REF(m, mv);
	m.has_commit = m.has_source = true;
	m.commit = commit;
	m.source = mv->machine.role == HANDOVER_SOURCE;
	/* If the guest is disconnected, catch_up_with_guest() repeats the decision later. */
	copy_send(c, MOSIX__MSG_TYPE__MSG_MOVE_DECISION, &m.base);
	if (mv->machine.role == HANDOVER_SOURCE)
		FAIL_POINT("daemon/source/decision-told");
	else
		FAIL_POINT("daemon/destination/decision-told");
}

void participant_command_guest(struct move *mv, enum handover_guest_command command)
{
	mv->last_guest_command = command;
	if (command != HANDOVER_GUEST_BEGIN)
		send_decision_to_guest(mv, command == HANDOVER_GUEST_COMMIT);
	else if (mv->machine.role == HANDOVER_SOURCE)
		begin_source(mv);
	else
		begin_destination(mv);
}

void participant_repeat_decision(struct move *mv, bool commit)
{
	if (mv->last_guest_command == (commit ? HANDOVER_GUEST_COMMIT : HANDOVER_GUEST_ABORT))
		send_decision_to_guest(mv, commit);
}

/* ------------------------------------------------------------------ from the guest */

/* Returns the machine, source or destination, of the move that @c takes part in, or NULL. */
static struct move *move_of(struct copy *c)
{
	uint32_t home = jobid_home(c->key.job);
	struct move *mv;

	if (!c->move_number)
		return NULL;
	mv = move_find(c->d, HANDOVER_SOURCE, home, c->move_number);
	if (mv && copy_of(mv) == c)
		return mv;
	mv = move_find(c->d, HANDOVER_DESTINATION, home, c->move_number);
	return mv && copy_of(mv) == c ? mv : NULL;
}

void participant_describe_copy(struct copy *c, Mosix__GuestHello *report)
{
	const struct move *mv = move_of(c);

	if (!c->move_number)
		return;
	if (mv && mv->machine.state != HANDOVER_NONE && mv->machine.state != HANDOVER_DONE)
		report->state = wire_state_of(handover_listed_as(&mv->machine), c->state);
	report->has_other = report->has_source = report->has_committed = true;
	report->other = c->move_peer;
	if (mv)
		report->source = mv->machine.role == HANDOVER_SOURCE;
	else
		report->source = c->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
				 c->state == MOSIX__GUEST_STATE__GUEST_DUMPED;
	report->committed = mv && report->source && mv->machine.state == SOURCE_KILLING;
}

static void mark_running(struct copy *c)
{
	copy_set_state(c, MOSIX__GUEST_STATE__GUEST_RUNNING);
	c->move_number = 0;
}

/* Updates the copy's state from its guest's report. Call it before stepping the machine. */
static void update_copy_state(struct copy *c, const struct move *mv, enum handover_guest_event what)
{
	bool source = mv->machine.role == HANDOVER_SOURCE;

	switch (what) {
	case HANDOVER_GUEST_DUMPED:
		copy_set_state(c, MOSIX__GUEST_STATE__GUEST_DUMPED);
		break;
	case HANDOVER_GUEST_READY:
		copy_set_state(c, MOSIX__GUEST_STATE__GUEST_READY);
		break;
	case HANDOVER_GUEST_FAILED:
		if (source)
			mark_running(c);
		else
			copy_leave(c);
		break;
	case HANDOVER_GUEST_FINISHED:
		if (source == (mv->last_guest_command == HANDOVER_GUEST_COMMIT))
			copy_leave(c);
		else
			mark_running(c);
		break;
	case HANDOVER_GUEST_PREPARED:
	case HANDOVER_GUEST_PROGRESS:
	case HANDOVER_GUEST_ENDED:
	case HANDOVER_GUEST_DIED:
		break;
	}
}

static int store_token(struct copy *c, const void *message)
{
	const Mosix__MovePrepareResult *m = message;

	if (m->token.len != PREAMBLE_TOKEN || m->key.len != KEY_SIZE)
		return -EPROTO;
	memcpy(c->token, m->token.data, PREAMBLE_TOKEN);
	c->has_token = true;
	return 0;
}

static const struct guest_message {
	uint16_t type;
	enum handover_guest_event event;
} guest_messages[] = {
	{MOSIX__MSG_TYPE__MSG_MOVE_PREPARE_RESULT, HANDOVER_GUEST_PREPARED},
	{MOSIX__MSG_TYPE__MSG_MOVE_PROGRESS, HANDOVER_GUEST_PROGRESS},
	{MOSIX__MSG_TYPE__MSG_MOVE_DUMPED, HANDOVER_GUEST_DUMPED},
	{MOSIX__MSG_TYPE__MSG_MOVE_READY, HANDOVER_GUEST_READY},
	{MOSIX__MSG_TYPE__MSG_MOVE_FAILED, HANDOVER_GUEST_FAILED},
	{MOSIX__MSG_TYPE__MSG_MOVE_FINISHED, HANDOVER_GUEST_FINISHED},
};

static const struct guest_message *find_message(uint16_t type)
{
	for (size_t i = 0; i < ARRAY_SIZE(guest_messages); i++)
		if (guest_messages[i].type == type)
			return &guest_messages[i];
	return NULL;
}

static uint64_t get_u64_field(const ProtobufCMessage *m, unsigned int tag)
{
	const ProtobufCFieldDescriptor *f =
		protobuf_c_message_descriptor_get_field(m->descriptor, tag);
	uint64_t v;

	memcpy(&v, (const uint8_t *)m + f->offset, sizeof(v));
	return v;
}

/* Checks that @m is about @c's move. In every move message, field 1 is the move and 2 the job. */
static bool is_about_current_move(const ProtobufCMessage *m, const struct copy *c)
{
	return get_u64_field(m, 1) == c->move_number && get_u64_field(m, 2) == c->key.job;
}

int participant_on_guest_frame(struct copy *c, const struct chan_frame *f, const void *m)
{
	const struct guest_message *gm = find_message(f->type);
	struct handover_event ev = {.kind = HANDOVER_GUEST};
	struct move *mv = move_of(c);

	if (f->type == MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS && get_u64_field(m, 2) == c->key.job) {
		(void)node_send_raw(c->d, jobid_home(c->key.job), f->type, f->body, f->len);
		return 0;
	}
	if (!gm)
		return -EPROTO;
	/* Ignore a late message about a move that is over. */
	if (!mv || !is_about_current_move(m, c))
		return 0;
	/* An earlier daemon gave that decision. The guest exits, or repeats this when we do. */
	if (gm->event == HANDOVER_GUEST_FINISHED && mv->last_guest_command == HANDOVER_GUEST_BEGIN)
		return 0;
	if (gm->event == HANDOVER_GUEST_PREPARED && store_token(c, m) < 0)
		return -EPROTO;
	ev.guest = gm->event;
	if (gm->event == HANDOVER_GUEST_FAILED) {
		ev.text = ((const Mosix__MoveFailed *)m)->text;
		ev.cause = ((const Mosix__MoveFailed *)m)->cause;
		ev.refused = ((const Mosix__MoveFailed *)m)->refused;
	}
	update_copy_state(c, mv, gm->event);
	mv->frame = f;
	move_step(mv, &ev);
	return 0;
}

static void step_guest_event(struct move *mv, enum handover_guest_event what)
{
	const struct handover_event ev = {
		.kind = HANDOVER_GUEST,
		.guest = what,
		.text = what == HANDOVER_GUEST_DIED ? "The job's guest process ended" : NULL,
	};

	move_step(mv, &ev);
}

static void step_if_moving(struct copy *c, enum handover_guest_event what)
{
	struct move *mv = move_of(c);

	if (mv)
		step_guest_event(mv, what);
}

void participant_on_copy_exited(struct copy *c)
{
	step_if_moving(c, HANDOVER_GUEST_ENDED);
}

void participant_on_guest_died(struct copy *c)
{
	step_if_moving(c, HANDOVER_GUEST_DIED);
}

/* ------------------------------------------------------------------ after a restart */

static void participant_recover(struct copy *c)
{
	const struct handover_event ev = {.kind = HANDOVER_RECOVER};
	struct handover_ref ref = {.job = c->key.job, .move = c->move_number};
	bool source = c->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
		      c->state == MOSIX__GUEST_STATE__GUEST_DUMPED;
	struct move *mv;

	ref.gen = (uint32_t)c->key.gen + source;
	mv = participant_new(c->d, source ? HANDOVER_SOURCE : HANDOVER_DESTINATION, &ref);
	if (!mv) {
		log_err("Out of memory");
		abort();
	}
	move_step(mv, &ev);
}

/*
 * Resynchronises a reconnected guest and its machine: repeats the decision that the guest has
 * missed, or gives the machine the report that was lost.
 */
static void catch_up_with_guest(struct copy *c, struct move *mv)
{
	bool begun = mv->last_guest_command == HANDOVER_GUEST_BEGIN;

	switch (c->state) {
	case MOSIX__GUEST_STATE__GUEST_DUMPED:
	case MOSIX__GUEST_STATE__GUEST_READY:
	case MOSIX__GUEST_STATE__GUEST_DUMPING:
	case MOSIX__GUEST_STATE__GUEST_RESTORING:
		if (!begun)
			send_decision_to_guest(mv, mv->last_guest_command == HANDOVER_GUEST_COMMIT);
		else if (c->state == MOSIX__GUEST_STATE__GUEST_DUMPED)
			step_guest_event(mv, HANDOVER_GUEST_DUMPED);
		else if (c->state == MOSIX__GUEST_STATE__GUEST_READY)
			step_guest_event(mv, HANDOVER_GUEST_READY);
		break;
	case MOSIX__GUEST_STATE__GUEST_RUNNING:
		/* The guest has carried out the decision, or failed to begin and ran on. */
		step_guest_event(mv, begun ? HANDOVER_GUEST_FAILED : HANDOVER_GUEST_FINISHED);
		break;
	case MOSIX__GUEST_STATE__GUEST_ENDED:
		step_guest_event(mv, HANDOVER_GUEST_ENDED);
		break;
	case MOSIX__GUEST_STATE__GUEST_STARTING:
	case _MOSIX__GUEST_STATE_IS_INT_SIZE:
		break;
	}
}

/*
 * Finds the machine for @c's copy regardless of c->move_number. The guest may have finished a move
 * that is still open for the machine.
 */
static struct move *find_move_by_copy(struct copy *c)
{
	struct move *mv;

	DL_FOREACH (c->d->moves, mv)
		if (mv->machine.role != HANDOVER_ARBITER && copy_of(mv) == c)
			return mv;
	return NULL;
}

void participant_on_guest_reconnected(struct copy *c)
{
	struct move *mv = find_move_by_copy(c);

	if (mv)
		catch_up_with_guest(c, mv);
	else if (c->move_number && c->state >= MOSIX__GUEST_STATE__GUEST_DUMPING &&
		 c->state <= MOSIX__GUEST_STATE__GUEST_READY)
		participant_recover(c);
}
