/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The code that both roles of the worker share: events for the guest, the worker's priority, and
 * criu's options and errors.
 */
#include "ckpt/worker/worker.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "ckpt/criu/criu_log.h"
#include "ckpt/criu/image_directory.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/net/message.h"

#define CRIU_LOG_ERRORS 1
#define LOG_MAX (8u << 20)
#define TELL_MS 10000

static int send_event(struct worker *w, const Worker__Event *ev, int fd)
{
	Worker__Step steps[STEPS_MAX], *list[STEPS_MAX];
	Worker__Event whole = *ev;
	int r;

	/*
	 * The engine does not forward events without a kind, so steps wait for an event that has
	 * one.
	 */
	for (unsigned int i = 0; ev->has_kind && i < w->steps.count; i++) {
		worker__step__init(&steps[i]);
		steps[i].name = w->steps.list[i].name;
		steps[i].has_usec = true;
		steps[i].usec = w->steps.list[i].usec;
		list[i] = &steps[i];
	}
	if (ev->has_kind) {
		whole.steps = list;
		whole.n_steps = w->steps.count;
		w->steps.count = 0;
	}
	r = msg_send(w->chan, WORKER_EVENT, &whole.base, fd);
	if (r >= 0)
		r = chan_flush(w->chan, TELL_MS);
	return r < 0 || ev->kind != ENGINE_RESTORED ? r : FAIL_POINT("ckpt/told-restored");
}

int worker_tell(struct worker *w, enum engine_event_kind kind, uint64_t bytes, pid_t pid)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_bytes = ev.has_pid = true;
	ev.kind = kind;
	ev.bytes = bytes;
	ev.pid = pid;
	return send_event(w, &ev, -1);
}

int worker_tell_round(struct worker *w, uint64_t bytes, uint64_t left, uint32_t round)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_bytes = ev.has_left = ev.has_round = true;
	ev.kind = ENGINE_PROGRESS;
	ev.bytes = bytes;
	ev.left = left;
	ev.round = round;
	return send_event(w, &ev, -1);
}

int worker_tell_copied(struct worker *w, uint64_t bytes, const struct err *warning)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_bytes = true;
	ev.kind = ENGINE_COPIED;
	ev.bytes = bytes;
	ev.text = (char *)(uintptr_t)warning->text;
	return send_event(w, &ev, -1);
}

int worker_warn(struct worker *w, const char *text)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = true;
	ev.kind = ENGINE_PROGRESS;
	ev.text = (char *)text;
	return send_event(w, &ev, -1);
}

int worker_tell_data(struct worker *w, enum engine_event_kind kind, uint64_t bytes,
		     const void *data, size_t len)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_bytes = true;
	ev.kind = kind;
	ev.bytes = bytes;
	ev.has_data = len > 0;
	ev.data = (ProtobufCBinaryData){len, (uint8_t *)data};
	return send_event(w, &ev, -1);
}

int worker_tell_file(struct worker *w, const uint8_t *packed, size_t len)
{
	return worker_tell_data(w, ENGINE_PROGRESS, 0, packed, len);
}

int worker_note_criu_cpu(struct worker *w, uint64_t used_usec, uint64_t bytes)
{
	int r;

	if (!criu_progress_sample(&w->criu_progress, clock_ms(), used_usec))
		return 0;
	r = worker_tell(w, ENGINE_PROGRESS, bytes, 0);
	return r < 0 ? r : 1;
}

int worker_tell_state(struct worker *w, const uint8_t *data, size_t len)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_data = true;
	ev.kind = ENGINE_STATE;
	ev.data.data = (uint8_t *)(uintptr_t)data;
	ev.data.len = len;
	return send_event(w, &ev, -1);
}

int worker_tell_failed(struct worker *w, const struct err *e, bool refused)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_kind = ev.has_refused = ev.has_cause = true;
	ev.kind = ENGINE_FAILED;
	ev.cause = e->cause;
	ev.refused = refused;
	ev.text = (char *)(uintptr_t)e->text;
	return send_event(w, &ev, -1);
}

int worker_tell_ghosts(struct worker *w, const char *list, size_t len)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_ghosts = true;
	ev.ghosts.data = (uint8_t *)(uintptr_t)list;
	ev.ghosts.len = len;
	return send_event(w, &ev, -1);
}

int worker_tell_listener(struct worker *w, int listener)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_listener = ev.listener = true;
	return send_event(w, &ev, listener);
}

int worker_tell_loans(struct worker *w, int connection)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_loans = ev.loans = true;
	return send_event(w, &ev, connection);
}

int worker_tell_criu(struct worker *w, struct criu *c)
{
	Worker__Event ev = WORKER__EVENT__INIT;

	ev.has_pid = true;
	ev.pid = criu_pid(c);
	return send_event(w, &ev, criu_pidfd(c));
}

int worker_take_abort(const struct chan_frame *f, struct err *e)
{
	_cleanup_(msg_freep) Worker__Decide *d =
		msg_unpack(&worker__decide__descriptor, f->body, f->len);

	return err_set(e, -ECANCELED, "%s", d && d->text ? d->text : "The move was given up");
}

void worker_hurry(bool on)
{
	(void)setpriority(PRIO_PROCESS, 0,
			  on ? ENGINE_HURRY_NICE : getpriority(PRIO_PROCESS, (id_t)getppid()));
}

void worker_criu_opts(CriuOpts *o, int images, bool own_network)
{
	o->images_dir_fd = images;
	o->has_log_level = true;
	o->log_level = CRIU_LOG_ERRORS;
	o->log_file = (char *)(uintptr_t)IMAGES_LOG;
	o->has_notify_scripts = true;
	o->notify_scripts = true;
	o->has_manage_cgroups = true;
	o->manage_cgroups = true;
	o->has_manage_cgroups_mode = true;
	o->manage_cgroups_mode = CRIU_CG_MODE__IGNORE;
	o->has_file_locks = true;
	o->file_locks = true;
	o->has_link_remap = true;
	o->link_remap = true;
	/* The guest sets up the devices of a job's own network, and the relay holds its packets. */
	o->has_tcp_established = o->tcp_established = own_network;
	o->has_empty_ns = own_network;
	o->empty_ns = CLONE_NEWNET;
	o->has_network_lock = true;
	o->network_lock = CRIU_NETWORK_LOCK_METHOD__SKIP;
}

int worker_probe_criu(struct worker *w, struct criu *c, struct err *e)
{
	const int r = criu_probe(c, WORKER_STALL_MS, e);

	return r < 0 ? r : briefing_check(w->briefing, BRIEFING_LOADED, e);
}

const char *worker_mount_source(Worker__Mount *const *mounts, size_t count, const char *key)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(mounts[i]->key, key) == 0)
			return mounts[i]->source;
	return NULL;
}

uint32_t worker_criu_error(const struct worker *w, int images, const char *errmsg, const char *what,
			   bool of_checkpoint, struct err *e)
{
	_cleanup_free_ uint8_t *log = NULL;
	const char *debug = getenv("MOSIX_CRIU_LOG");
	size_t len = 0;
	uint32_t inode;

	images_read(images, IMAGES_LOG, LOG_MAX, &log, &len);
	inode = criu_log_to_error((char *)log, errmsg, what, of_checkpoint, e);
	briefing_explain(w->briefing, e);
	if (debug && log)
		log_err("%s: criu's log: %s", what, (char *)log);
	return inode;
}
