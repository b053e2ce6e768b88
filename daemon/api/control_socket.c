/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Accepts the clients of control.sock, reads their credentials, enforces the per-user limits and
 * closes idle connections. Passes requests to requests.c and a deputy's frames to
 * daemon/home/deputy/deputy.c.
 */
#include "daemon/api/control_socket.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <utlist.h>

#include "ckpt/process/family_helpers.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/protocol.h"
#include "common/rights/file_user.h"
#include "common/system/proc.h"
#include "daemon/api/requests.h"
#include "daemon/base/admission.h"
#include "daemon/base/closer.h"
#include "daemon/base/confinement.h"
#include "daemon/base/connection.h"
#include "daemon/base/local_socket.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/disk_task.h"
#include "daemon/base/user_share.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/deputy/deputy_requests.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/caller_limits.h"
#include "daemon/tunnels/tunnel.h"
#include "proto/messages.h"

#define CLIENTS_MAX (DEPUTIES_MAX + 512)
#define IDLE_SECONDS TEST_NUMBER("control/idle-seconds", 30)
/*
 * A deputy that stops reading is disconnected when this much is queued. The job link's window keeps
 * a working deputy far below the limit.
 */
#define QUEUE_MAX (8u << 20)
#define ANCESTORS_MAX 64

/* A client whose process a thread examines, because /proc waits while that is in execve(). */
struct arrival {
	struct disk_task task;
	struct client *client;
	int fd;
	uint32_t gen; /* of the copy that the client is inside of */
	pid_t init;   /* of that copy */
};

static void client_release(struct clients *ct, struct client *c)
{
	ct->count -= c->share != NULL;
	user_share_return(&ct->users, c->share);
	process_close(&c->process);
	msg_free(c->caller);
	free(c->groups);
	free(c);
}

static struct client *client_free(struct client *c)
{
	struct clients *ct = &c->d->clients;

	ev_timer_stop(c->d->loop, &c->idle);
	if (c->job)
		deputy_detach(c->job, c);
	conn_free(c->conn);
	DL_DELETE(ct->list, c);
	requests_client_gone(c->d, c->serial);
	client_release(ct, c);
	return NULL;
}

static int client_on_request(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Request *m = NULL;

	m = msg_unpack(&mosix__request__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	request_from_client(c, m);
	return 0;
}

static int client_check(struct conn *conn, uint16_t type, uint32_t len)
{
	const struct client *c = conn->owner;

	if (c->caller && type != MOSIX__MSG_TYPE__MSG_HELLO &&
	    type != MOSIX__MSG_TYPE__MSG_REQUEST && type != MOSIX__MSG_TYPE__MSG_JOB_START)
		return -EPROTO;
	return message_check(CONN_FROM_USER, c->has_sent ? PHASE_OPEN : PHASE_START, type, len);
}

static bool awaits_admission(const struct client *c)
{
	admission_doubt_groups(&(struct file_user){c->uid, c->gid, c->groups, c->group_count});
	return admission_is_pending(c->d, c->uid);
}

static int client_on_hello(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__Hello *m =
		msg_unpack(&mosix__hello__descriptor, f->body, f->len);

	if (c->is_greeted || !m || !m->info)
		return -EPROTO;
	c->is_greeted = true;
	c->has_our_protocol = m->protocol == TEST_NUMBER("control/protocol", MOSIX_PROTOCOL);
	if (m->info->version && is_version_valid(m->info->version))
		snprintf(c->release, sizeof(c->release), "%s", m->info->version);
	return 0;
}

/* Answers in the fields that a command of any release shows to its user. */
static int refuse_client(struct client *c, const struct chan_frame *f)
{
	_cleanup_(msg_freep) Mosix__JobStart *m = NULL;
	Mosix__JobStartResult result = MOSIX__JOB_START_RESULT__INIT;
	Mosix__Reply reply = MOSIX__REPLY__INIT;
	struct err e;

	err_set(&e, 0,
		"this command is of %s%s, which cannot work with the running mosixd "
		"%s; " PROTOCOL_REMEDY,
		*c->release ? "MOSIX " : "an earlier MOSIX", c->release, c->d->own_info->version);
	reply.has_error = result.has_error = result.has_serial = true;
	reply.text = result.text = e.text;
	reply.error = EPROTO;
	if (f->type == MOSIX__MSG_TYPE__MSG_REQUEST)
		return conn_send(c->conn, MOSIX__MSG_TYPE__MSG_REPLY, &reply.base, -1);
	m = msg_unpack(&mosix__job_start__descriptor, f->body, f->len);
	if (!m)
		return -EPROTO;
	result.error = EXIT_FAILED;
	result.serial = m->serial;
	result.has_never_ran = result.never_ran = true;
	return conn_send(c->conn, MOSIX__MSG_TYPE__MSG_JOB_START_RESULT, &result.base, -1);
}

static int client_on_frame(struct conn *conn, struct chan_frame *f)
{
	struct client *c = conn->owner;

	if (f->type == MOSIX__MSG_TYPE__MSG_HELLO)
		return client_on_hello(c, f);
	if (!c->has_our_protocol &&
	    (f->type == MOSIX__MSG_TYPE__MSG_REQUEST || f->type == MOSIX__MSG_TYPE__MSG_JOB_START))
		return refuse_client(c, f);
	/* A restored family contains the deputies of the release that has saved it. */
	if (!c->has_our_protocol && !c->inside)
		return -EPROTO;
	if (f->type == MOSIX__MSG_TYPE__MSG_JOB_START && awaits_admission(c))
		return CONN_FRAME_LATER;
	c->has_sent = true;
	ev_timer_again(c->d->loop, &c->idle);
	if (f->type == MOSIX__MSG_TYPE__MSG_REQUEST)
		return client_on_request(c, f);
	return deputy_on_frame(c, f);
}

static void client_on_closed(struct conn *conn, int error)
{
	struct client *c = conn->owner;

	if (error == -ENOBUFS && !c->share->warned++)
		log_warn("Closed a connection of user %u: the user's messages take too much memory",
			 c->uid);
	client_free(c);
}

static const struct conn_ops client_ops = {
	.check = client_check,
	.frame = client_on_frame,
	.closed = client_on_closed,
};

static void client_on_idle(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct client *c = w->data;

	if (!c->job && !c->pending_requests)
		client_free(c);
}

static int client_read_groups(struct client *c, int fd)
{
	socklen_t len = 0;

	/* cppcheck-suppress nullPointer ; with length 0 the call only returns the length */
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, NULL, &len) == 0)
		return 0;
	if (errno != ERANGE)
		return -errno;
	c->groups = malloc(len);
	if (!c->groups)
		return -ENOMEM;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, c->groups, &len) < 0)
		return -errno;
	c->group_count = (uint32_t)(len / sizeof(*c->groups));
	return 0;
}

static int client_read_credentials(struct client *c, int fd)
{
	struct ucred cred;
	socklen_t len = sizeof(cred);
	int r;

	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) < 0)
		return -errno;
	c->uid = cred.uid;
	c->gid = cred.gid;
	r = process_find_peer(&c->process, fd);
	return r < 0 ? r : client_read_groups(c, fd);
}

static int client_take_caller(struct client *c, const Mosix__TunnelOpen *m)
{
	c->uid = m->uid;
	c->gid = m->caller->gid;
	c->caller = msg_copy(&m->caller->base);
	c->groups = calloc(m->caller->n_groups + 1, sizeof(*c->groups));
	if (!c->caller || !c->groups)
		return -ENOMEM;
	for (; c->group_count < m->caller->n_groups; c->group_count++)
		c->groups[c->group_count] = m->caller->groups[c->group_count];
	return 0;
}

static int client_take_share(struct clients *ct, struct client *c)
{
	if (c->uid == 0 || ct->count < CLIENTS_MAX)
		c->share = user_share_take(&ct->users, c->uid);
	ct->count += c->share != NULL;
	return c->share ? 0 : -EAGAIN;
}

static void drop_client(struct client *c, int fd)
{
	closer_take_connection(fd, c->uid);
	client_release(&c->d->clients, c);
}

/* Takes @fd if it returns NULL. */
static struct client *client_new(struct mosixd *d, int fd, uint64_t inside,
				 const Mosix__TunnelOpen *away)
{
	struct client *c = calloc(1, sizeof(*c));
	int r;

	if (!c) {
		closer_take_connection(fd, 0);
		return NULL;
	}
	c->d = d;
	c->inside = inside;
	c->process = (struct process)PROCESS_NULL;
	r = away ? client_take_caller(c, away) : client_read_credentials(c, fd);
	if (r == 0 && client_take_share(&d->clients, c) == 0)
		return c;
	drop_client(c, fd);
	return NULL;
}

static void serve_client(struct client *c, int fd)
{
	struct mosixd *d = c->d;

	if (local_conn_new(&c->conn, d, fd, QUEUE_MAX, &client_ops, c) < 0) {
		client_release(&d->clients, c);
		return;
	}
	c->serial = ++d->clients.last_serial;
	chan_set_budget(c->conn->chan, &c->share->memory);
	timer_start(d->loop, &c->idle, client_on_idle, c, IDLE_SECONDS, IDLE_SECONDS);
	DL_APPEND(d->clients.list, c);
}

/* Tells the job's home what it would read from the kernel about a client of its own. */
static void lead_home(struct client *c, int fd, uint32_t gen)
{
	const struct copy *copy = copies_find(c->d, c->inside, gen);
	_cleanup_(msg_freep) Mosix__Caller *caller = NULL;

	if (copy)
		caller = caller_describe(c, c->confinement);
	if (caller)
		tunnel_open_home(copy, c->uid, caller, steal_fd(&fd));
	drop_client(c, fd);
}

/* A client that has ended meanwhile is still served, because it may have left a note. */
static int examine(void *arg)
{
	const struct arrival *a = arg;
	struct client *c = a->client;
	const pid_t pid = c->process.pid;
	int r;

	c->confinement = c->inside ? confinement_find_in_job(pid, a->init) : confinement_find(pid);
	c->is_family_deputy = c->inside && family_helper_is_deputy(pid);
	r = process_read_start(&c->process);
	return r == -ESRCH ? 0 : r;
}

static void on_examined(void *arg, int r)
{
	_cleanup_free_ struct arrival *a = arg;
	struct client *c = a->client;

	if (r < 0)
		drop_client(c, a->fd);
	else if (c->inside && jobid_home(c->inside) != c->d->config.self)
		lead_home(c, a->fd, a->gen);
	else
		serve_client(c, a->fd);
}

/* The PID comes with the report of the start, which the job's first request may overtake. */
static pid_t find_init(const struct copy *copy, pid_t descendant)
{
	pid_t parent;

	if (copy->init_pid)
		return copy->init_pid;
	for (int i = 0; i < ANCESTORS_MAX && proc_parent(descendant, &parent) == 0; i++) {
		if (parent == copy->process.pid)
			return descendant;
		descendant = parent;
	}
	return 0;
}

/* @copy is the one that the client is inside of, or NULL. */
static void add_local_client(struct mosixd *d, int fd, const struct copy *copy)
{
	struct client *c = client_new(d, fd, copy ? copy->key.job : 0, NULL);
	struct arrival *a = c ? malloc(sizeof(*a)) : NULL;

	if (c && !a)
		drop_client(c, fd);
	if (!a)
		return;
	*a = (struct arrival){
		.task = {.loop = d->loop, .work = examine, .done = on_examined, .arg = a},
		.client = c,
		.fd = fd,
		.gen = copy ? (uint32_t)copy->key.gen : 0,
		.init = copy ? find_init(copy, c->process.pid) : 0};
	disk_task_start(&a->task);
}

static void control_socket_on_accept(struct mosixd *d, int fd)
{
	add_local_client(d, fd, NULL);
}

void control_socket_adopt(struct copy *copy, int *fd)
{
	add_local_client(copy->d, steal_fd(fd), copy);
}

void control_socket_adopt_away(struct mosixd *d, const Mosix__TunnelOpen *m, int *fd)
{
	const int taken = steal_fd(fd);
	struct client *c = client_new(d, taken, m->job, m);

	if (c)
		serve_client(c, taken);
}

int control_socket_new(struct mosixd *d, struct err *e)
{
	return local_socket_new(&d->control_socket, d, CONF_CONTROL_SOCK, 0666,
				control_socket_on_accept, e);
}

void control_socket_free(struct mosixd *d)
{
	d->control_socket = local_socket_free(d->control_socket);
	while (d->clients.list)
		client_free(d->clients.list);
}
