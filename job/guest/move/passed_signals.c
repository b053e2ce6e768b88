/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Passes on the signals that have reached the old copy's processes after the source's vote
 * (ckpt/state/late_signals.h). The source's guest repeats them until it has an answer, and only
 * then finishes the move. The destination's guest sends them once. The daemons only relay.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "ckpt/process/pending_signals.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "job/container/memory_use.h"
#include "job/guest/move/move.h"

#define REPEAT_SECONDS 1.0

static struct {
	struct pending_signals leaving;
	ev_timer repeat;
	void (*done)(struct guest *g);
	bool have_arrived; /* only one move brings a copy here */
} passed;

static int unpack_signals(const uint8_t *data, size_t len, struct pending_signals *ret)
{
	const size_t count = len / sizeof(*ret->list);
	struct pending_signal *list = calloc(count + 1, sizeof(*list));

	if (!list)
		return -ENOMEM;
	memcpy(list, data, count * sizeof(*list));
	*ret = (struct pending_signals){list, count, count};
	return 0;
}

static void send_message(struct guest *g, uint64_t move, uint32_t gen,
			 const struct pending_signals *s)
{
	Mosix__MoveSignals m = MOSIX__MOVE_SIGNALS__INIT;

	m.has_move = m.has_job = m.has_gen = true;
	m.move = move;
	m.job = g->copy.job;
	m.gen = gen;
	m.has_signals = s->count > 0;
	m.signals = (ProtobufCBinaryData){s->count * sizeof(*s->list), (uint8_t *)s->list};
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_MOVE_SIGNALS, &m.base);
}

/* ---------------------------------------------------------------------------- the source */

void passed_signals_keep(struct guest *g, const struct engine_event *ev)
{
	struct pending_signals *s = &passed.leaving;
	size_t kept = 0;

	if (unpack_signals(ev->data, ev->data_len, s) < 0)
		log_err("Job %s: out of memory for its last signals", jobid_str(g->copy.job).s);
	/* The move has saved a process from the OOM killer. */
	if (!memory_use_has_lost_process(g->copy.cgroup))
		return;
	for (size_t i = 0; i < s->count; i++)
		if (s->list[i].number != SIGKILL)
			s->list[kept++] = s->list[i];
	s->count = kept;
}

static void on_repeat(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;

	send_message(g, g->copy.machine.move, g->copy.machine.gen, &passed.leaving);
}

void passed_signals_send(struct guest *g, void (*done)(struct guest *g))
{
	if (!passed.leaving.count) {
		done(g);
		return;
	}
	passed.done = done;
	ev_timer_stop(event_loop, &passed.repeat);
	ev_timer_init(&passed.repeat, on_repeat, 0, REPEAT_SECONDS);
	passed.repeat.data = g;
	ev_timer_start(event_loop, &passed.repeat);
}

static void take_answer(struct guest *g, const Mosix__MoveSignals *m)
{
	if (!ev_is_active(&passed.repeat) || m->move != g->copy.machine.move)
		return;
	ev_timer_stop(event_loop, &passed.repeat);
	pending_signals_done(&passed.leaving);
	passed.done(g);
}

/* ----------------------------------------------------------------------- the destination */

/* The job may be frozen or in a dump. These signals then fare like any that go straight to it. */
static int deliver(const struct job_copy *c, const Mosix__MoveSignals *m)
{
	_cleanup_(pending_signals_done) struct pending_signals s = {0};
	_cleanup_free_ pid_t *pids = NULL;
	const int count = c->init ? tasks_list(c->cgroup, &pids) : 0;
	const int r = count < 0 ? count : unpack_signals(m->signals.data, m->signals.len, &s);

	for (int i = 0; r == 0 && i < count; i++)
		pending_signals_send(&s, pids[i]);
	return r;
}

void guest_take_passed_signals(struct guest *g, const Mosix__MoveSignals *m)
{
	if (m->job != g->copy.job)
		return;
	if (!m->signals.len) {
		take_answer(g, m);
		return;
	}
	if (m->gen != g->copy.gen || (!passed.have_arrived && deliver(&g->copy, m) < 0))
		return;
	passed.have_arrived = true;
	if (FAIL_POINT("destination/signalled") == 0)
		send_message(g, m->move, m->gen, &(struct pending_signals){0});
}
