/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The guest's side of a checkpoint, which is a move to mosix-store that the source then aborts.
 * Home gets its reply when the job runs again and the file is on disk, or at the first failure.
 */
#include <string.h>

#include "common/clock.h"
#include "job/guest/guest.h"

static void send_saved(struct guest *g, uint64_t req, Mosix__CheckpointResult *m)
{
	m->has_req = m->has_job = m->has_gen = m->has_more = true;
	m->has_bytes = m->has_downtime_usec = true;
	m->req = req;
	m->job = g->copy.job;
	m->gen = g->copy.gen;
	daemon_send(g->daemon, MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT, &m->base);
}

static void send_save_error(struct guest *g, uint64_t req, const char *text)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.error = (char *)text;
	send_saved(g, req, &m);
}

static void answer_if_complete(struct guest *g)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	if (g->copy.saving || store_process_pid(g->store))
		return;
	m.bytes = g->save.bytes;
	m.downtime_usec = (uint64_t)g->save.downtime_usec;
	send_saved(g, g->save.req, &m);
	g->save.req = 0;
}

void guest_save_order(struct guest *g, const Mosix__CheckpointRequest *m)
{
	struct err e;

	if (!m->path) {
		guest_save_cancel(g, "It was cancelled");
	} else if (g->copy.state != MOSIX__GUEST_STATE__GUEST_RUNNING || g->move.id) {
		send_save_error(g, m->req, "The job is starting, moving or ending; try again");
	} else if (store_process_pid(g->store)) {
		send_save_error(g, m->req,
				"The previous checkpoint is still being written; try again");
	} else if (store_process_start(g->store, "save", m, &e) < 0) {
		send_save_error(g, m->req, e.text);
	} else {
		g->save = (struct guest_save){.req = m->req};
		g->copy.saving = true;
		guest_source_save(g, basename(m->path));
	}
}

void guest_save_progress(struct guest *g, uint64_t bytes)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.more = true;
	m.bytes = bytes;
	if (g->save.req)
		send_saved(g, g->save.req, &m);
}

void guest_save_resumed(struct guest *g)
{
	g->copy.saving = false;
	g->save.downtime_usec = clock_usec() - g->move.frozen_usec;
	answer_if_complete(g);
}

void guest_save_stored(void *arg, const Mosix__CheckpointResult *result)
{
	struct guest *g = arg;

	if (!g->save.req)
		return;
	if (!result || result->error) {
		guest_save_cancel(g, result ? result->error
					    : "The process that writes the checkpoint was killed");
		return;
	}
	g->save.bytes = result->bytes;
	answer_if_complete(g);
}

void guest_save_failed(struct guest *g, const char *text)
{
	store_process_cancel(g->store);
	send_save_error(g, g->save.req, text);
	g->save = (struct guest_save){0};
	g->copy.saving = false;
}

void guest_save_cancel(struct guest *g, const char *why)
{
	if (g->copy.saving)
		guest_source_give_up(g, why);
	else if (g->save.req)
		guest_save_failed(g, why);
}
