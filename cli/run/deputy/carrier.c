/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Obeys the records of the lane; see carrier.h. */
#include "cli/run/deputy/carrier.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/inet_diag.h>

#include "cli/run/family/kept_call.h"
#include "cli/run/family/real_socket.h"
#include "cli/run/user/user_fd.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/sock_diag.h"

#define HANDSHAKE_MS 100 /* on loopback it takes longer only if the server's queue is full */
#define EVENTS_MAX 64

struct held {
	struct real_socket socket; /* only its first fields, unless it is a connection */
	enum {
		HELD_IDLE,
		HELD_LISTENER,
		HELD_KNOCKED, /* a listener whose guest knows of a client */
		HELD_CONNECTION,
		HELD_CLOSING, /* as soon as its output is written */
	} state;
	bool is_due;
	struct held *prev, *next;
};

struct carrier {
	struct lane *lane;
	uint64_t epoch;
	struct held *list;
	int epoll, hatch[2];
	struct fifo payload;
	int32_t blocked; /* enum lane_blocked, as the guest knows it */
};

struct carrier *carrier_new(struct lane *lane)
{
	struct carrier *c = malloc(sizeof(*c));

	if (c)
		*c = (struct carrier){.lane = lane, .epoll = -1, .hatch = {-1, -1}};
	return c;
}

static void forget(struct carrier *c, struct held *h)
{
	DL_DELETE(c->list, h);
	real_socket_done(&h->socket);
	free(h);
}

static void close_hatch(struct carrier *c)
{
	c->hatch[0] = fd_close(c->hatch[0]);
	c->hatch[1] = fd_close(c->hatch[1]);
}

void carrier_free(struct carrier *c)
{
	if (!c)
		return;
	while (c->list)
		forget(c, c->list);
	close_hatch(c);
	fd_close(c->epoll);
	fifo_clear(&c->payload);
	free(c);
}

static void release(struct carrier *c, struct held *h)
{
	const int fd = h->socket.fd;

	(void)epoll_ctl(c->epoll, EPOLL_CTL_DEL, fd, NULL);
	ufd_release(fd);
	forget(c, h);
}

int carrier_add(struct carrier *c, int fd)
{
	struct held *h = malloc(sizeof(*h));

	if (!h)
		return -ENOMEM;
	*h = (struct held){.socket = {.lane = c->lane, .fd = fd}};
	DL_APPEND(c->list, h);
	return 0;
}

static struct held *find(const struct carrier *c, uint32_t id)
{
	struct held *h;

	DL_SEARCH_SCALAR(c->list, h, socket.id, id);
	return id ? h : NULL;
}

/* The job's own options act on its stand-in. The guest sets them again when the job comes home. */
static void drop_options(int fd)
{
	(void)fd_set_nonblock(fd, true);
	(void)socket_set_int(fd, SOL_SOCKET, SO_RCVLOWAT, 1);
	(void)socket_set_int(fd, SOL_SOCKET, SO_PEEK_OFF, -1);
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){0}, sizeof(struct linger));
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_CORK, 0);
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, 0);
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_NODELAY, 1);
}

/* Input stays in the socket, so only edges can show that more has come. */
static int adopt(struct carrier *c, int fd, uint32_t id, enum carried_mode mode)
{
	struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLPRI | EPOLLRDHUP | EPOLLET};
	struct socket_facts f;
	struct held *h;

	DL_SEARCH_SCALAR(c->list, h, socket.fd, fd);
	if (!h || h->state == HELD_CLOSING)
		return -EPROTO;
	h->socket.id = id;
	if (mode == CARRIED_KEPT)
		return 0;
	(void)socket_facts_read(fd, &f);
	h->socket.is_tcp = f.family != AF_UNIX;
	h->socket.is_read = mode == CARRIED_OWN;
	if (mode == CARRIED_OWN)
		drop_options(fd);
	if (f.state == SOCKET_BOUND)
		return 0;
	h->state = f.state == SOCKET_LISTENS ? HELD_LISTENER : HELD_CONNECTION;
	h->is_due = true;
	if (c->epoll < 0 && (c->epoll = epoll_create1(EPOLL_CLOEXEC)) < 0)
		return -errno;
	event.data.ptr = h;
	return epoll_ctl(c->epoll, EPOLL_CTL_ADD, fd, &event) < 0 && errno != EEXIST ? -errno : 0;
}

/* ------------------------------------------------------------------------- the job's calls */

static int note_device(void *has_device, const struct sock_diag_report *report)
{
	*(bool *)has_device = ((const struct inet_diag_msg *)report->head)->id.idiag_if;
	return 0;
}

/* mosixd binds such a port to a device. Only it knows whether that leads back to this very job. */
static bool is_forwarded_port(const struct socket_name *to)
{
	const struct flow flow = {socket_address_ip(&to->ip), socket_address_ip(&to->ip),
				  to->ip.in.sin_port, 0};
	_cleanup_fd_ int diag = sock_diag_open(0);
	bool has_device = false;

	(void)sock_diag_find_tcp(
		diag, &flow,
		&(struct sock_diag_reader){sizeof(struct inet_diag_msg), note_device, &has_device});
	return has_device;
}

/* Returns -EINPROGRESS if the server takes no client now. */
static int connect_now(int fd, const struct socket_name *to)
{
	if (to->any.sa_family != AF_UNIX && is_forwarded_port(to))
		return -EXDEV;
	if (connect(fd, &to->any, to->len) == 0)
		return 0;
	if (errno != EINPROGRESS)
		return -errno;
	if (fd_poll(fd, POLLOUT, HANDSHAKE_MS))
		return connect(fd, &to->any, to->len) < 0 ? -errno : 0;
	(void)!connect(fd, &(struct sockaddr){.sa_family = AF_UNSPEC}, sizeof(struct sockaddr));
	return -EINPROGRESS;
}

/* A socket keeps its path as the job has spelt it, so we enter the job's directory. */
static int call_there(int fd, enum lane_kind kind, const struct lane_call *call)
{
	_cleanup_fd_ int own = *call->directory ? open(".", O_PATH | O_CLOEXEC) : -1;
	mode_t own_umask;
	int r;

	if (*call->directory && (own < 0 || chdir(call->directory) < 0))
		return -EXDEV;
	own_umask = umask(call->umask);
	if (kind == LANE_CONNECT)
		r = connect_now(fd, &call->address);
	else
		r = bind(fd, &call->address.any, call->address.len) < 0 ? -errno : 0;
	umask(own_umask);
	if (own >= 0)
		(void)!fchdir(own);
	return r;
}

/* This and the next return a socket or a negative errno. */
static int make_call(const struct carrier *c, const struct lane_record *record)
{
	const struct held *bound = find(c, (uint32_t)record->value);
	struct lane_call call = {0};
	_cleanup_fd_ int fd = -1;
	int r;

	if (record->len >= sizeof(call))
		return -EINVAL;
	memcpy(&call, record->data, record->len);
	if (!socket_facts_are_valid(&call.socket) || !socket_name_is_valid(&call.address))
		return -EINVAL;
	fd = bound ? fcntl(bound->socket.fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)
		   : socket(call.socket.family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	socket_facts_apply(&call.socket, fd);
	(void)fd_set_nonblock(fd, true);
	r = call_there(fd, record->kind, &call);
	(void)fd_set_nonblock(fd, call.socket.is_nonblocking);
	return r < 0 ? r : steal_fd(&fd);
}

static int accept_client(struct held *listener)
{
	int fd;

	if (!listener || (listener->state != HELD_KNOCKED && listener->state != HELD_LISTENER))
		return -EINVAL;
	listener->state = HELD_LISTENER;
	listener->is_due = true;
	(void)fd_set_nonblock(listener->socket.fd, true);
	fd = accept4(listener->socket.fd, NULL, NULL, SOCK_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

static int answer_with_socket(struct carrier *c, uint32_t id, int fd)
{
	struct socket_facts f;

	if (fd >= 0 && !socket_facts_read(fd, &f)) {
		close(fd);
		fd = -ECONNABORTED;
	}
	lane_send(c->lane, (struct lane_record){LANE_RESULT, id, fd, &f, fd < 0 ? 0 : sizeof(f)});
	if (fd < 0)
		return 0;
	return carrier_add(c, fd) < 0 ? -ENOMEM : adopt(c, fd, id, CARRIED_OWN);
}

/* Only we see the peer's PID as the job knows it. */
static int answer_adoption(struct carrier *c, const struct lane_record *r)
{
	struct socket_facts f;
	const size_t len = socket_facts_read(r->value, &f) ? sizeof(f) : 0;

	lane_send(c->lane, (struct lane_record){LANE_RESULT, r->id, r->value, &f, len});
	return adopt(c, r->value, r->id, *(const uint8_t *)r->data);
}

static int start_listening(struct carrier *c, const struct held *h, int backlog)
{
	const int r = listen(h->socket.fd, backlog) < 0 ? -errno : 0;

	lane_tell(c->lane, LANE_RESULT, h->socket.id, r);
	return h->state == HELD_IDLE ? adopt(c, h->socket.fd, h->socket.id, CARRIED_OWN) : 0;
}

/* ----------------------------------------------------------------------------------- moves */

static int open_hatch(struct carrier *c)
{
	close_hatch(c);
	return socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, c->hatch) < 0 ? -errno
										   : c->hatch[1];
}

static int take_gift(struct carrier *c)
{
	_cleanup_fd_ int fd = -1;

	(void)unix_receive_fd(c->hatch[0], &(char){0}, 1, &fd, MSG_DONTWAIT);
	return fd < 0 || carrier_add(c, fd) < 0 ? -EMFILE : steal_fd(&fd);
}

static void close_soon(struct held *h, bool with_reset)
{
	const struct linger none = {.l_onoff = true};

	if (with_reset && h->socket.is_tcp)
		(void)setsockopt(h->socket.fd, SOL_SOCKET, SO_LINGER, &none, sizeof(none));
	real_socket_disown(&h->socket);
	h->state = HELD_CLOSING;
	h->is_due = true;
}

static void resume(struct carrier *c)
{
	struct held *h;

	close_hatch(c);
	DL_FOREACH (c->list, h)
		if (!h->socket.id)
			close_soon(h, false);
}

static void follow_epoch(struct carrier *c)
{
	struct held *h;

	if (c->epoch == lane_epoch(c->lane))
		return;
	c->epoch = lane_epoch(c->lane);
	c->blocked = 0;
	fifo_clear(&c->payload);
	DL_FOREACH (c->list, h)
		real_socket_disown(&h->socket);
}

/* -------------------------------------------------------------------------------- the loop */

static int serve_one(struct carrier *c, struct held *h)
{
	const int r = h->state >= HELD_CONNECTION ? real_socket_serve(&h->socket) : 0;

	h->is_due = false;
	if (h->state == HELD_LISTENER && h->socket.id &&
	    fd_poll(h->socket.fd, POLLIN, 0) & POLLIN) {
		h->state = HELD_KNOCKED;
		lane_tell(c->lane, LANE_KNOCK, h->socket.id, 0);
	}
	if (h->state == HELD_CLOSING && !real_socket_has_output(&h->socket))
		release(c, h);
	return r;
}

static int serve_due(struct carrier *c)
{
	int32_t blocked = 0;
	struct held *h, *next;
	int r = 0;

	DL_FOREACH_SAFE (c->list, h, next)
		if (r == 0 && h->is_due)
			r = serve_one(c, h);
	DL_FOREACH (c->list, h)
		if (real_socket_has_output(&h->socket))
			blocked |= (h->socket.id ? LANE_BLOCKED_OPEN : 0) |
				   (h->socket.is_read ? 0 : LANE_BLOCKED_SHARED);
	if (blocked != c->blocked)
		lane_tell(c->lane, LANE_BLOCKED, 0, blocked);
	c->blocked = blocked;
	return r;
}

static int obey_for_one(struct carrier *c, struct held *h, const struct lane_record *r)
{
	if (!h)
		return -EPROTO;
	if (r->kind == LANE_FORWARD)
		return kept_call_make(c->lane, h->socket.fd, r, &c->payload);
	if (r->kind == LANE_LISTEN)
		return start_listening(c, h, r->value);
	if (r->kind == LANE_CLOSE) {
		close_soon(h, r->value);
		return 0;
	}
	h->is_due = true;
	return h->state == HELD_CONNECTION && r->kind <= LANE_END ? real_socket_take(&h->socket, r)
								  : -EPROTO;
}

/* The job may have opened its output again, to read it too. */
static int forward_to_output(struct carrier *c, const struct lane_record *r)
{
	_cleanup_fd_ int readable = -1;
	struct lane_forward f = {};

	memcpy(&f, r->data, MIN(r->len, sizeof(f)));
	if (f.number == SYS_pread64)
		readable = fd_reopen(r->value, O_RDONLY);
	return kept_call_make(c->lane, readable < 0 ? r->value : readable, r, &c->payload);
}

static int obey(struct carrier *c, const struct lane_record *r)
{
	if (r->kind == LANE_PAYLOAD)
		return fifo_put(&c->payload, r->data, r->len, LANE_PAYLOAD_MAX);
	if (r->kind == LANE_ADOPT && r->len == 1)
		return answer_adoption(c, r);
	if (r->kind == LANE_CONNECT || r->kind == LANE_BIND)
		return answer_with_socket(c, r->id, make_call(c, r));
	if (r->kind == LANE_FORWARD && !r->id)
		return forward_to_output(c, r);
	if (r->kind == LANE_ACCEPT)
		return answer_with_socket(c, r->id, accept_client(find(c, (uint32_t)r->value)));
	if (r->kind == LANE_RESUME) {
		resume(c);
	} else if (r->kind == LANE_HATCH) {
		lane_tell(c->lane, LANE_RESULT, r->id, open_hatch(c));
	} else if (r->kind == LANE_GIFT) {
		lane_tell(c->lane, LANE_RESULT, r->id, take_gift(c));
	} else if (r->kind == LANE_SYNC) {
		close_hatch(c);
		lane_tell(c->lane, LANE_RESULT, r->id, 0);
	} else {
		return obey_for_one(c, find(c, r->id), r);
	}
	return 0;
}

int carrier_serve(struct carrier *c)
{
	struct epoll_event events[EVENTS_MAX];
	const int count = c->epoll < 0 ? 0 : epoll_wait(c->epoll, events, EVENTS_MAX, 0);
	struct lane_record record;
	int r;

	follow_epoch(c);
	for (int i = 0; i < count; i++)
		((struct held *)events[i].data.ptr)->is_due = true;
	while ((r = serve_due(c)) == 0 && lane_next(c->lane, &record)) {
		r = obey(c, &record);
		if (r < 0)
			return r;
		lane_done(c->lane, &record);
	}
	return r < 0 ? r : lane_error(c->lane);
}

int carrier_fd(const struct carrier *c)
{
	return c->epoll;
}

bool carrier_has_work(const struct carrier *c)
{
	return lane_next(c->lane, &(struct lane_record){0}) || lane_error(c->lane);
}

bool carrier_has_output(const struct carrier *c)
{
	const struct held *h;

	DL_FOREACH (c->list, h)
		if (real_socket_has_output(&h->socket))
			return true;
	return false;
}
