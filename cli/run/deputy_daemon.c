/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The deputy's connection to mosixd, and the path of the job link: either a direct socket to a
 * guest on this node, or frames on the control channel. The job survives the daemon: the deputy
 * redials until a new daemon answers, and names its job in DeputyHello.
 */
#include "cli/run/deputy.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "cli/base/daemon_client.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/net/message.h"

#define REDIAL_MS 200
#define LOST_MS 1000
/* Large enough to keep a path busy, small enough not to delay signals for long. */
#define PATH_QUEUE (128u << 10)

static void path_down(struct deputy *d)
{
	if (d->path_up) {
		endpoint_path_down(d->ep);
		d->path_down_at = clock_ms();
	}
	d->path_up = false;
	d->direct = chan_free(d->direct);
}

bool deputy_daemon_is_lost(const struct deputy *d)
{
	return !endpoint_is_synced(d->ep) && clock_ms() - d->path_down_at >= LOST_MS;
}

static void control_lost(struct deputy *d)
{
	if (d->path_up && !d->direct)
		path_down(d);
	d->daemon = chan_free(d->daemon);
	d->redial_at = clock_ms() + REDIAL_MS;
}

/* Drops a path after a protocol or I/O error. The daemon sets up the next one. */
static void path_failed(struct deputy *d)
{
	if (d->path_up && !d->direct)
		control_lost(d);
	else
		path_down(d);
}

void deputy_daemon_hang_up(struct deputy *d)
{
	path_down(d);
	control_lost(d);
}

void deputy_daemon_redial(struct deputy *d)
{
	Mosix__DeputyHello hello = MOSIX__DEPUTY_HELLO__INIT;
	struct err e;

	d->redial_at = clock_ms() + REDIAL_MS;
	if (client_connect(&d->daemon, &e) < 0)
		return;
	hello.has_job = true;
	hello.job = d->job;
	hello.has_succeeds = hello.succeeds = d->is_heir;
	if (msg_send(d->daemon, MOSIX__MSG_TYPE__MSG_DEPUTY_HELLO, &hello.base, -1) < 0)
		control_lost(d);
}

/* ---------------------------------------------------------------------------- messages */

static void take_text(struct deputy *d, char **text)
{
	free(d->error_text);
	d->error_text = steal_ptr(*text);
}

static void on_started(struct deputy *d, Mosix__JobStartResult *m)
{
	d->predecessor = fd_close(d->predecessor);
	/* A child that was restored with its family has a new number. */
	if (d->started && m->job && m->job != d->job) {
		d->job = m->job;
		term_renew(&d->io.term);
	}
	if (d->started)
		return;
	if (d->opts->queue && !d->opts->detach && (m->waits || m->has_turn)) {
		d->turn = m->has_turn ? TURN_DUE : TURN_AWAITED;
		d->waiting_job = m->job ? m->job : d->waiting_job;
		return;
	}
	if (m->warning)
		deputy_say(d, "%s", m->warning);
	d->started = true;
	d->start_signal = m->signal;
	d->job = m->job;
	d->node = m->node;
	d->start_error = m->error;
	d->never_ran = m->never_ran;
	take_text(d, &m->text);
	if (!m->error)
		deputy_descriptors_start(d, m->descriptors);
}

static void on_ended(struct deputy *d, Mosix__JobEnded *m)
{
	/* JobEnded may be repeated, and a normal end may later turn out to be a loss. */
	if (d->ended && !m->lost)
		return;
	d->ended = true;
	d->lost = m->lost && !m->parked;
	d->parking.is_parked = m->parked;
	d->pulled = m->pulled;
	d->status = m->status;
	d->cpu_usec = m->cpu_usec;
	d->max_rss = m->max_rss;
	take_text(d, &m->text);
}

static void on_moved(struct deputy *d, const Mosix__JobMoved *m)
{
	char buf[16];

	if (d->opts->verbose && d->node != m->node)
		deputy_say(d, "job %s moved to %s", jobid_str(d->job).s,
			   client_node_name(d->node_table, m->node, buf, sizeof(buf)));
	d->node = m->node;
}

static void on_notice(struct deputy *d, const Mosix__JobNotice *m)
{
	if (m->parking)
		deputy_signal_note_parked(d, m->parking);
	if (m->text)
		deputy_say(d, "%s", m->text);
}

static void on_link_up(struct deputy *d, const Mosix__LinkUp *m)
{
	struct stream *s = NULL;
	struct chan *direct = NULL;

	if (m->direct) {
		int fd = chan_take_fd(d->daemon);

		if (fd < 0 || stream_new_plain(&s, fd) < 0 ||
		    chan_new(&direct, s, LINK_BODY_MAX, 2 * PATH_QUEUE) < 0)
			return;
	} else {
		output_file_let_go(d->descriptors.output);
	}
	path_down(d);
	d->parking.is_parked = false;
	d->direct = direct;
	d->gen = m->gen;
	d->path_up = true;
	endpoint_path_up(d->ep);
}

static void on_link_down(struct deputy *d, const Mosix__GuestRef *m)
{
	if (m->gen == d->gen)
		path_down(d);
}

/* Passes a frame to the endpoint. Ignores frames that another copy sent before the path changed. */
static int receive_link_frame(struct deputy *d, const struct chan_frame *f)
{
	struct link_frame lf;
	uint64_t job;
	uint32_t gen;
	int r;

	r = link_frame_unpack(f->body, f->len, &job, &gen, &lf);
	if (r < 0)
		return r;
	if (!d->path_up || job != d->job || gen != d->gen)
		return 0;
	return endpoint_receive(d->ep, &lf);
}

static const ProtobufCMessageDescriptor *message_descriptor(uint16_t type)
{
	switch (type) {
	case MOSIX__MSG_TYPE__MSG_JOB_START_RESULT:
		return &mosix__job_start_result__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_ENDED:
		return &mosix__job_ended__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_MOVED:
		return &mosix__job_moved__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_NOTICE:
		return &mosix__job_notice__descriptor;
	case MOSIX__MSG_TYPE__MSG_LINK_UP:
		return &mosix__link_up__descriptor;
	case MOSIX__MSG_TYPE__MSG_LINK_DOWN:
		return &mosix__guest_ref__descriptor;
	default:
		return NULL;
	}
}

void deputy_daemon_message(struct deputy *d, const struct chan_frame *f)
{
	const ProtobufCMessageDescriptor *desc = message_descriptor(f->type);
	_cleanup_(msg_freep) void *m = NULL;

	if (f->type == MOSIX__MSG_TYPE__MSG_LINK) {
		if (!d->direct && receive_link_frame(d, f) < 0)
			path_failed(d);
		return;
	}
	if (!desc)
		return;
	m = msg_unpack(desc, f->body, f->len);
	if (!m)
		return;
	if (f->type == MOSIX__MSG_TYPE__MSG_JOB_START_RESULT)
		on_started(d, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_ENDED)
		on_ended(d, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_MOVED)
		on_moved(d, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_NOTICE)
		on_notice(d, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_LINK_UP)
		on_link_up(d, m);
	else
		on_link_down(d, m);
}

/* ------------------------------------------------------------------- receiving and sending */

static bool run_control(struct deputy *d)
{
	struct chan_frame f;
	bool any = false;
	int r;

	if (!d->daemon)
		return false;
	r = chan_process(d->daemon);
	while (r >= 0 && d->daemon && (r = chan_next(d->daemon, &f)) > 0) {
		deputy_daemon_message(d, &f);
		any = true;
	}
	if (r < 0 && d->daemon)
		control_lost(d);
	return any;
}

static bool run_direct(struct deputy *d)
{
	struct chan_frame f;
	bool any = false;
	int r;

	if (!d->direct)
		return false;
	r = chan_process(d->direct);
	while (r >= 0 && (r = chan_next(d->direct, &f)) > 0) {
		any = true;
		if (f.type == MOSIX__MSG_TYPE__MSG_LINK)
			r = receive_link_frame(d, &f);
	}
	if (r < 0)
		path_failed(d);
	return any;
}

static int send_frame(struct deputy *d, struct chan *c, const struct link_frame *f)
{
	uint8_t head[LINK_REF + LINK_HEADER];

	if (f->len > LINK_DATA_MAX)
		return -EMSGSIZE;
	link_frame_pack(d->job, d->gen, f, head);
	return chan_send_parts(c, MOSIX__MSG_TYPE__MSG_LINK, head, sizeof(head), f->data, f->len);
}

static bool fill_path(struct deputy *d)
{
	struct chan *c = d->direct ? d->direct : d->daemon;
	struct link_frame f;
	bool any = false;

	while (d->path_up && chan_queued(c) < PATH_QUEUE && endpoint_next_to_send(d->ep, &f)) {
		any = true;
		/* The next read reports a broken channel again. */
		if (send_frame(d, c, &f) < 0)
			break;
	}
	return any;
}

void deputy_daemon_run(struct deputy *d)
{
	bool again;

	do {
		again = fill_path(d);
		again |= run_control(d);
		again |= run_direct(d);
	} while (again);
}

void deputy_daemon_send_ack(struct deputy *d)
{
	Mosix__GuestRef ref = MOSIX__GUEST_REF__INIT;

	ref.has_job = ref.has_gen = true;
	ref.job = d->job;
	ref.gen = d->gen;
	msg_send(d->daemon, MOSIX__MSG_TYPE__MSG_JOB_ENDED_ACK, &ref.base, -1);
}

static bool send_signal(struct deputy *d, int sig, bool to_all)
{
	Mosix__GuestSignal m = MOSIX__GUEST_SIGNAL__INIT;

	if (!d->daemon)
		return false;
	m.has_job = m.has_signal = true;
	m.job = d->job;
	m.signal = (uint32_t)sig;
	m.has_all = m.all = to_all;
	return msg_send(d->daemon, MOSIX__MSG_TYPE__MSG_JOB_SIGNAL, &m.base, -1) >= 0;
}

bool deputy_daemon_signal(struct deputy *d, int sig)
{
	return send_signal(d, sig, false);
}

bool deputy_daemon_terminate_all(struct deputy *d)
{
	return send_signal(d, SIGTERM, true);
}
