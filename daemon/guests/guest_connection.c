/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles the daemon's connections to guests: the socket pair that a guest was started with, or
 * guest.sock, which it dials after a restart of the daemon. Forwards its messages to the job's
 * home, and hands those of a move to moves/ through the guest_frame event. When a guest reconnects,
 * repeats the orders and reports that may have been lost.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/guests/guests_priv.h"
#include "job/link/link.h"
#include "proto/messages.h"

#define QUEUE_MAX (8u << 20)

static bool is_same_copy(const struct guest *g, uint64_t job, uint32_t gen)
{
	return g->key.job == job && g->key.gen == gen;
}

static int forward_home(struct guest *g, const struct chan_frame *f)
{
	(void)node_send_raw(g->d, jobid_home(g->key.job), f->type, f->body, f->len);
	return 0;
}

static int on_start_result(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestStartResult *m = NULL;
	Mosix__Load load = MOSIX__LOAD__INIT;

	m = msg_unpack(&mosix__guest_start_result__descriptor, f->body, f->len);
	if (!m || !is_same_copy(g, m->job, m->gen))
		return -EPROTO;
	if (g->state != MOSIX__GUEST_STATE__GUEST_STARTING)
		return 0;
	if (m->error || m->exec_error)
		guest_leave(g);
	else
		g->state = MOSIX__GUEST_STATE__GUEST_RUNNING;
	g->init_pid = m->pid;
	/* Simulates a message that is lost with the link. */
	if (FAIL_POINT("daemon/guest/started") < 0)
		return 0;
	advertised_load_fill(g->d, jobid_home(g->key.job), &load);
	msg_free(steal_ptr(m->load));
	m->load = &load;
	(void)node_send(g->d, jobid_home(g->key.job), f->type, &m->base);
	m->load = NULL;
	return 0;
}

static int on_exited(struct guest *g, const struct chan_frame *f)
{
	Mosix__GuestExited *m;

	m = msg_unpack(&mosix__guest_exited__descriptor, f->body, f->len);
	if (!m || !is_same_copy(g, m->job, m->gen)) {
		msg_free(m);
		return -EPROTO;
	}
	guest_ended(g, m);
	PUBLISH(g->d, copy_exited, g);
	return 0;
}

static int on_stats(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestStats *m = NULL;

	m = msg_unpack(&mosix__guest_stats__descriptor, f->body, f->len);
	if (!m || !is_same_copy(g, m->job, m->gen))
		return -EPROTO;
	g->cpu_usec = m->cpu_usec;
	g->rss = m->rss;
	g->stopped = m->stopped;
	guest_usage_on_stats(g, m);
	return forward_home(g, f);
}

static int on_signal_ack(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestSignal *m = NULL;

	m = msg_unpack(&mosix__guest_signal__descriptor, f->body, f->len);
	if (!m || !is_same_copy(g, m->job, m->gen))
		return -EPROTO;
	return forward_home(g, f);
}

static int on_serving(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestServing *m =
		msg_unpack(&mosix__guest_serving__descriptor, f->body, f->len);

	return m && is_same_copy(g, m->job, m->gen) ? forward_home(g, f) : -EPROTO;
}

static int on_check_result(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestCheckResult *m = NULL;
	Mosix__Decision decision;
	char text[ERR_MAX];

	m = msg_unpack(&mosix__guest_check_result__descriptor, f->body, f->len);
	if (!m || !is_same_copy(g, m->job, m->gen))
		return -EPROTO;
	/* The reply only borrows the decision, so unset it before the message is freed. */
	msg_free(steal_ptr(m->decision));
	ASK(g->d, explain_copy, g, &decision, text);
	m->decision = &decision;
	(void)node_send(g->d, jobid_home(g->key.job), f->type, &m->base);
	m->decision = NULL;
	return 0;
}

static int on_link(struct guest *g, const struct chan_frame *f)
{
	uint32_t home = jobid_home(g->key.job), gen;
	struct link_frame frame;
	uint64_t job;

	if (link_frame_unpack(f->body, f->len, &job, &gen, &frame) < 0 ||
	    !is_same_copy(g, job, gen))
		return -EPROTO;
	if (!g->job_link_up)
		return 0;
	(void)node_send_raw(g->d, home, f->type, f->body, f->len);
	conn_push_back(g->conn, node_conn(g->d, home));
	return 0;
}

/* Repeats the orders and reports that may have been lost while the guest was disconnected. */
static void resume_guest(struct guest *g)
{
	if (g->killed)
		guest_kill(g);
	PUBLISH(g->d, guest_reconnected, g);
	if (g->state == MOSIX__GUEST_STATE__GUEST_ENDED)
		guest_report_exited(g);
	else
		guest_request_link(g);
}

static int apply_hello(struct guest *g, Mosix__GuestHello *m)
{
	if (!is_same_copy(g, m->job, m->gen))
		return -EPROTO;
	if (m->state == MOSIX__GUEST_STATE__GUEST_ENDED) {
		if (!m->exited || !is_same_copy(g, m->exited->job, m->exited->gen))
			return -EPROTO;
		msg_free(g->exit_report);
		g->exit_report = steal_ptr(m->exited);
	}
	ev_timer_stop(g->d->loop, &g->timer);
	g->state_known = true;
	g->lacks_checkpoints = !m->checkpoints;
	g->state = m->state;
	g->init_pid = m->init_pid;
	g->move_number = m->move;
	if (g->settings.received)
		guest_apply_freezer(g);
	resume_guest(g);
	guests_check_all_known(g->d);
	return 0;
}

static int on_hello(struct guest *g, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestHello *m = NULL;

	m = msg_unpack(&mosix__guest_hello__descriptor, f->body, f->len);
	/* On the guest's original connection, a hello carries nothing new. */
	return m && is_same_copy(g, m->job, m->gen) ? 0 : -EPROTO;
}

static int guest_on_frame(struct conn *c, struct chan_frame *f)
{
	struct guest *g = c->owner;

	if (message_check(CONN_FROM_GUEST, PHASE_OPEN, f->type, f->len) < 0) {
		log_err("The guest of copy %s sent an invalid message of type %u", guest_title(g),
			f->type);
		return -EPROTO;
	}
	switch (f->type) {
	case MOSIX__MSG_TYPE__MSG_GUEST_HELLO:
		return on_hello(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT:
		return on_start_result(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_EXITED:
		return on_exited(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_STATS:
		return on_stats(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_SERVING:
		return on_serving(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK:
		return on_signal_ack(g, f);
	case MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT:
		return on_check_result(g, f);
	case MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT:
		return guest_on_checkpoint_result(g, f);
	case MOSIX__MSG_TYPE__MSG_LEASE_REQUEST:
		return guest_on_lease_request(g, f);
	case MOSIX__MSG_TYPE__MSG_LINK:
		return on_link(g, f);
	default:
		return ASK(g->d, guest_frame, g, f);
	}
}

static void guest_on_closed(struct conn *c, int error)
{
	struct guest *g = c->owner;

	g->conn = conn_free(c);
	guest_cancel_save(g);
	if (g->process_ended)
		guest_gone(g);
	else
		guest_await_reconnect(g);
}

static const struct conn_ops guest_ops = {
	.frame = guest_on_frame,
	.closed = guest_on_closed,
};

int guest_connect(struct guest *g, int fd)
{
	return local_conn_new(&g->conn, g->d, fd, QUEUE_MAX, &guest_ops, g);
}

/* ------------------------------------------------------------------ guest.sock */

/* A connection on guest.sock that has not yet identified its copy. */
struct stranger {
	struct mosixd *d;
	struct conn *conn;
	struct ev_timer deadline;
};

static void stranger_free(struct stranger *s)
{
	ev_timer_stop(s->d->loop, &s->deadline);
	conn_free(s->conn);
	free(s);
}

static int stranger_adopt(struct stranger *s, Mosix__GuestHello *m)
{
	struct guest *g = guests_find(s->d, m->job, m->gen);
	struct process p = {.pidfd = -1};
	int r;

	if (!m->job || !m->gen)
		return -EPROTO;
	r = process_open_peer(&p, chan_fd(s->conn->chan));
	if (r < 0)
		return r;
	if (!g) {
		g = guest_add(s->d, m->job, m->gen);
		if (!g) {
			process_close(&p);
			return -ENOMEM;
		}
		g->inherited = true;
	}
	if (g->process_ended || (g->process.pid && g->process.pid != p.pid)) {
		log_err("Process %d claims copy %s, which belongs to process %d", (int)p.pid,
			guest_title(g), (int)g->process.pid);
		process_close(&p);
		return -EPERM;
	}
	ev_io_stop(s->d->loop, &g->died);
	process_close(&g->process);
	g->process = p;
	guest_watch(g);
	guest_write_record(g);
	conn_free(g->conn);
	g->conn = s->conn;
	g->conn->ops = &guest_ops;
	g->conn->owner = g;
	s->conn = NULL;
	log_info("The guest of copy %s is back (process %d)", guest_title(g), (int)p.pid);
	r = apply_hello(g, m);
	stranger_free(s);
	return r;
}

static int stranger_on_frame(struct conn *c, struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestHello *m = NULL;

	if (f->type != MOSIX__MSG_TYPE__MSG_GUEST_HELLO)
		return -EPROTO;
	m = msg_unpack(&mosix__guest_hello__descriptor, f->body, f->len);
	return m ? stranger_adopt(c->owner, m) : -EPROTO;
}

static void stranger_on_closed(struct conn *c, int error)
{
	stranger_free(c->owner);
}

static const struct conn_ops stranger_ops = {
	.frame = stranger_on_frame,
	.closed = stranger_on_closed,
};

static void stranger_on_deadline(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	stranger_free(w->data);
}

static void stranger_accept(struct mosixd *d, int fd)
{
	struct stranger *s = calloc(1, sizeof(*s));
	struct ucred cred;
	socklen_t len = sizeof(cred);

	if (!s || getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0 || cred.uid != 0) {
		fd_close(fd);
		free(s);
		return;
	}
	s->d = d;
	if (local_conn_new(&s->conn, d, fd, QUEUE_MAX, &stranger_ops, s) < 0) {
		free(s);
		return;
	}
	ev_timer_init(&s->deadline, stranger_on_deadline, 5.0, 0.0);
	s->deadline.data = s;
	ev_timer_start(d->loop, &s->deadline);
}

int guest_socket_new(struct mosixd *d, struct err *e)
{
	return local_socket_new(&d->guests->socket, d, CONF_GUEST_SOCK, 0600, stranger_accept, e);
}
