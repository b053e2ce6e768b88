/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Handles the daemon's connections to guests: the socket pair that a guest was started with, or
 * guest.sock, which it dials after a restart of the daemon. Forwards its messages to the job's
 * home, and hands those of a move to moves/ through the guest_frame event. When a guest reconnects,
 * repeats the orders and reports that may have been lost.
 */
#include <errno.h>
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
#include "common/protocol.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/closes.h"
#include "daemon/copies/copies_priv.h"
#include "job/link/link.h"
#include "proto/messages.h"

#define QUEUE_MAX (8u << 20)

static bool is_same_copy(const struct copy *c, uint64_t job, uint32_t gen)
{
	return c->key.job == job && c->key.gen == gen;
}

static int forward_home(struct copy *c, const struct chan_frame *f)
{
	(void)node_send_raw(c->d, jobid_home(c->key.job), f->type, f->body, f->len);
	return 0;
}

static int on_start_result(struct copy *c, Mosix__GuestStartResult *m)
{
	Mosix__Load load = MOSIX__LOAD__INIT;

	if (!is_same_copy(c, m->job, m->gen))
		return -EPROTO;
	if (c->state != MOSIX__GUEST_STATE__GUEST_STARTING)
		return 0;
	/* This node's scratch disk may be full or broken, so let home try another node. */
	if (c->has_scratch && !c->inherited && m->error && !m->pid && !m->own_fault)
		m->has_refused = m->refused = true;
	/* Without a trace here, the queue could start a program again that has begun. */
	if (m->error && m->pid && c->need.cpus)
		copy_kill(c);
	else if (m->error || m->exec_error)
		copy_leave(c);
	else
		copy_set_state(c, MOSIX__GUEST_STATE__GUEST_RUNNING);
	c->init_pid = m->pid;
	PUBLISH(c->d, describe_start, c, m);
	/* Simulates a message that is lost with the link. */
	if (FAIL_POINT("daemon/guest/started") < 0)
		return 0;
	advertised_load_fill(c->d, jobid_home(c->key.job), &load);
	msg_free(steal_ptr(m->load));
	m->load = &load;
	(void)node_send(c->d, jobid_home(c->key.job), MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT,
			&m->base);
	m->load = NULL;
	return 0;
}

/* Takes @m. */
static int on_exited(struct copy *c, Mosix__GuestExited *m)
{
	if (!is_same_copy(c, m->job, m->gen)) {
		msg_free(m);
		return -EPROTO;
	}
	PUBLISH(c->d, describe_end, c, m);
	copy_ended(c, m);
	PUBLISH(c->d, copy_exited, c);
	return 0;
}

static int on_stats(struct copy *c, const struct chan_frame *f, const Mosix__GuestStats *m)
{
	if (!is_same_copy(c, m->job, m->gen))
		return -EPROTO;
	c->cpu_usec = m->cpu_usec;
	if (m->only_cpu)
		return forward_home(c, f);
	c->rss = m->rss;
	c->stopped = m->stopped;
	copy_usage_on_stats(c, m);
	return forward_home(c, f);
}

/* Forwards the message @m in the frame @f, if it names the guest's own copy. */
#define FORWARD_HOME(type, c, f, m) \
	(is_same_copy(c, ((type *)(m))->job, ((type *)(m))->gen) ? forward_home(c, f) : -EPROTO)

static int on_check_result(struct copy *c, Mosix__GuestCheckResult *m)
{
	Mosix__Decision decision;
	char text[ERR_MAX];

	if (!is_same_copy(c, m->job, m->gen))
		return -EPROTO;
	/* The reply only borrows the decision, so unset it before the message is freed. */
	msg_free(steal_ptr(m->decision));
	ASK(c->d, explain_copy, c, &decision, text);
	m->decision = &decision;
	(void)node_send(c->d, jobid_home(c->key.job), MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT,
			&m->base);
	m->decision = NULL;
	return 0;
}

static int on_link(struct copy *c, const struct chan_frame *f)
{
	uint32_t home = jobid_home(c->key.job), gen;
	struct link_frame frame;
	uint64_t job;

	if (link_frame_unpack(f->body, f->len, &job, &gen, &frame) < 0 ||
	    !is_same_copy(c, job, gen))
		return -EPROTO;
	if (!c->job_link_up)
		return 0;
	(void)node_send_raw(c->d, home, f->type, f->body, f->len);
	conn_push_back(c->conn, node_conn(c->d, home));
	return 0;
}

static int on_family_client(struct copy *c)
{
	_cleanup_fd_ int fd = chan_take_fd(c->conn->chan);

	if (fd >= 0)
		PUBLISH(c->d, client_inside, c, &fd);
	return 0;
}

/* Takes @p. */
static void set_process(struct copy *c, const struct process *p)
{
	ev_io_stop(c->d->loop, &c->died);
	process_reap(&c->process);
	process_close(&c->process);
	c->process = *p;
	c->process_ended = false;
	copy_watch_guest(c);
	copy_write_record(c);
}

/* If it has died too, the next successor or the end of the connection follows. */
static int on_successor(struct copy *c, const Mosix__GuestSuccessor *m)
{
	struct process p;

	if (process_open(&p, m->pid, m->pid_start) < 0)
		return 0;
	set_process(c, &p);
	if (c->killed || c->discarded)
		copy_kill(c);
	return 0;
}

/* Repeats the orders and reports that may have been lost while the guest was disconnected. */
static void resume_guest(struct copy *c)
{
	if (c->killed)
		copy_kill(c);
	PUBLISH(c->d, guest_reconnected, c);
	if (c->state == MOSIX__GUEST_STATE__GUEST_ENDED)
		copy_report_exited(c);
	else
		copy_request_link(c);
}

static int apply_hello(struct copy *c, Mosix__GuestHello *m)
{
	if (!is_same_copy(c, m->job, m->gen))
		return -EPROTO;
	if (m->state == MOSIX__GUEST_STATE__GUEST_ENDED) {
		if (!m->exited || !is_same_copy(c, m->exited->job, m->exited->gen))
			return -EPROTO;
		msg_free(c->exit_report);
		c->exit_report = steal_ptr(m->exited);
	}
	ev_timer_stop(c->d->loop, &c->timer);
	copy_set_state(c, m->state);
	c->init_pid = m->init_pid;
	c->move_number = m->move;
	if (c->settings.received)
		copy_apply_freezer(c);
	resume_guest(c);
	copies_check_all_known(c->d);
	return 0;
}

static int on_guest_frame(struct conn *conn, struct chan_frame *f)
{
	_cleanup_(msg_freep) void *m = NULL;
	struct copy *c = conn->owner;

	if (message_check(CONN_FROM_GUEST, PHASE_OPEN, f->type, f->len) < 0) {
		log_err("The guest of copy %s sent an invalid message of type %u", copy_title(c),
			f->type);
		return -EPROTO;
	}
	if (f->type == MOSIX__MSG_TYPE__MSG_LINK)
		return on_link(c, f);
	if (f->type == MOSIX__MSG_TYPE__MSG_FAMILY_CLIENT)
		return on_family_client(c);
	m = msg_unpack(message_info(f->type)->descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	switch (f->type) {
	case MOSIX__MSG_TYPE__MSG_GUEST_START_RESULT:
		return on_start_result(c, m);
	case MOSIX__MSG_TYPE__MSG_GUEST_EXITED:
		return on_exited(c, steal_ptr(m));
	case MOSIX__MSG_TYPE__MSG_GUEST_SUCCESSOR:
		return on_successor(c, m);
	case MOSIX__MSG_TYPE__MSG_GUEST_NOTICE:
		return ((Mosix__JobNotice *)m)->job == c->key.job ? forward_home(c, f) : -EPROTO;
	case MOSIX__MSG_TYPE__MSG_GUEST_STATS:
		return on_stats(c, f, m);
	case MOSIX__MSG_TYPE__MSG_GUEST_SERVING:
		return FORWARD_HOME(Mosix__GuestServing, c, f, m);
	case MOSIX__MSG_TYPE__MSG_NAME_REQUEST:
		return FORWARD_HOME(Mosix__NameLookup, c, f, m);
	case MOSIX__MSG_TYPE__MSG_PROCESS_LIST:
		return FORWARD_HOME(Mosix__ProcessList, c, f, m);
	case MOSIX__MSG_TYPE__MSG_PULL_REQUEST:
		return FORWARD_HOME(Mosix__Pull, c, f, m);
	case MOSIX__MSG_TYPE__MSG_KILL_ASK:
	case MOSIX__MSG_TYPE__MSG_KILL_DONE:
		return FORWARD_HOME(Mosix__Kill, c, f, m);
	case MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL_ACK:
		return FORWARD_HOME(Mosix__GuestSignal, c, f, m);
	case MOSIX__MSG_TYPE__MSG_GUEST_CHECK_RESULT:
		return on_check_result(c, m);
	case MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT:
		return copy_on_checkpoint_result(c, m);
	case MOSIX__MSG_TYPE__MSG_SPLIT_REQUEST:
		PUBLISH(c->d, split_requested, c, m);
		return 0;
	case MOSIX__MSG_TYPE__MSG_LEASE_REQUEST:
		return copy_on_lease_request(c, m);
	default:
		return ASK(c->d, guest_frame, c, f, m);
	}
}

static void on_guest_closed(struct conn *conn, int error)
{
	struct copy *c = conn->owner;

	c->conn = conn_free(conn);
	copy_cancel_save(c);
	if (c->process_ended)
		copy_on_guest_gone(c);
	else
		copy_await_guest(c);
}

static bool guest_must_wait(struct conn *conn, bool has_read)
{
	return copy_closes_must_wait(conn->owner, has_read);
}

static const struct conn_ops guest_ops = {
	.must_wait = guest_must_wait,
	.frame = on_guest_frame,
	.closed = on_guest_closed,
};

int copy_connect_guest(struct copy *c, int fd)
{
	return local_conn_new(&c->conn, c->d, fd, QUEUE_MAX, &guest_ops, c);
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

/* Ends a successor that comes after its copy has been given up. */
static int dismiss_stranger(const struct stranger *s)
{
	const Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;

	conn_send(s->conn, MOSIX__MSG_TYPE__MSG_GUEST_KILL, &m.base, -1);
	chan_write(s->conn->chan);
	return -ESRCH;
}

static int stranger_adopt(struct stranger *s, Mosix__GuestHello *m)
{
	struct copy *c = copies_find(s->d, m->job, m->gen);
	struct process p = {.pidfd = -1};
	int r;

	if (m->protocol != MOSIX_PROTOCOL || !m->job || !m->gen)
		return -EPROTO;
	r = process_open_peer(&p, chan_fd(s->conn->chan));
	if (r < 0)
		return r;
	if (!c) {
		c = copy_add(s->d, m->job, m->gen);
		if (!c) {
			process_close(&p);
			return -ENOMEM;
		}
		c->inherited = true;
	}
	if (c->process_ended) {
		process_close(&p);
		return dismiss_stranger(s);
	}
	if (c->process.pidfd >= 0 && c->process.pid != p.pid) {
		log_err("Process %d claims copy %s, which belongs to process %d", (int)p.pid,
			copy_title(c), (int)c->process.pid);
		process_close(&p);
		return -EPERM;
	}
	if (!c->cards || c->cards == CARDS_UNKNOWN)
		c->cards = m->cards;
	set_process(c, &p);
	conn_free(c->conn);
	c->conn = s->conn;
	c->conn->ops = &guest_ops;
	c->conn->owner = c;
	s->conn = NULL;
	log_info("The guest of copy %s is back (process %d)", copy_title(c), (int)p.pid);
	r = apply_hello(c, m);
	stranger_free(s);
	return r;
}

static int stranger_on_frame(struct conn *conn, struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__GuestHello *m = NULL;

	if (f->type != MOSIX__MSG_TYPE__MSG_GUEST_HELLO)
		return -EPROTO;
	m = msg_unpack(&mosix__guest_hello__descriptor, f->body, f->len);
	return m ? stranger_adopt(conn->owner, m) : -EPROTO;
}

static void stranger_on_closed(struct conn *conn, int error)
{
	stranger_free(conn->owner);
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
	timer_start(d->loop, &s->deadline, stranger_on_deadline, s, 5.0, 0.0);
}

int guest_socket_new(struct mosixd *d, struct err *e)
{
	return local_socket_new(&d->copies->socket, d, CONF_GUEST_SOCK, 0600, stranger_accept, e);
}
