/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts TCP bytes per cgroup through sock_diag (tcp_bytes.h). It builds netlink messages by hand,
 * like common/system/task_times.c, because libnl supports neither the cgroup filter nor the cgroup
 * attribute.
 */
#include "daemon/sample/tcp_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <linux/tcp.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define REPLY_MAX 32768 /* the largest reply that the kernel sends */
#define SNMP_MAX 8192
#define SOCKETS_MAX 65536u
#define QUIET_LOOKS 2u /* empty dumps before dumping pauses until a new connection */
/* The kernel validates a filter in quadratic time, so more groups are filtered in user space. */
#define FILTER_GROUPS 96u

/* The part of struct tcp_info that is needed; the kernel may send more. */
#define INFO_MIN (offsetof(struct tcp_info, tcpi_bytes_received) + sizeof(uint64_t))

/* The states (the kernel's net/tcp_states.h) in which a socket may have carried data. */
#define STATES (1u << 1 | 1u << 2 | 1u << 4 | 1u << 5 | 1u << 8 | 1u << 9 | 1u << 11)

struct tcp_connection {
	uint64_t cookie; /* the kernel's id of the socket */
	uint64_t group;
	uint64_t bytes; /* counted so far */
	uint32_t seen;  /* number of the last dump that listed it */
	UT_hash_handle hh;
};

struct tcp_bytes {
	int fd;         /* for dumps */
	int destroy_fd; /* reports destroyed sockets; -1 = none are tracked */
	int snmp_fd;    /* /proc/self/net/snmp; -1 = unavailable */
	uint32_t dump_number;
	uint64_t connections_made; /* connections ever made in this namespace */
	unsigned int empty_dumps;  /* consecutive dumps without a socket of the groups */
	struct tcp_connection *table;
};

/* The kernel's report about one socket. */
struct socket_report {
	uint64_t cookie, group, bytes;
	bool has_group;
};

/* ------------------------------------------------------------------ connections */

static int by_id(const void *a, const void *b)
{
	const struct tcp_group *x = a, *y = b;

	return (x->id > y->id) - (x->id < y->id);
}

static struct tcp_group *find_group(struct tcp_group *groups, size_t count, uint64_t id)
{
	struct tcp_group key = {.id = id};

	return count ? bsearch(&key, groups, count, sizeof(*groups), by_id) : NULL;
}

static struct tcp_connection *connection_find(struct tcp_bytes *t, uint64_t cookie)
{
	struct tcp_connection *c;

	HASH_FIND(hh, t->table, &cookie, sizeof(cookie), c);
	return c;
}

static struct tcp_connection *connection_add(struct tcp_bytes *t, const struct socket_report *w)
{
	struct tcp_connection *c;

	if (HASH_COUNT(t->table) >= SOCKETS_MAX)
		return NULL;
	c = calloc(1, sizeof(*c));
	if (!c)
		return NULL;
	c->cookie = w->cookie;
	c->group = w->group;
	HASH_ADD(hh, t->table, cookie, sizeof(c->cookie), c);
	if (!c->hh.tbl) {
		free(c);
		return NULL;
	}
	return c;
}

static void connection_drop(struct tcp_bytes *t, struct tcp_connection *c)
{
	HASH_DEL(t->table, c);
	free(c);
}

static void count_bytes(struct tcp_connection *c, struct tcp_group *g, uint64_t bytes)
{
	if (g && bytes > c->bytes)
		g->bytes += bytes - c->bytes;
	c->bytes = bytes;
}

static void on_socket_listed(struct tcp_bytes *t, const struct socket_report *w,
			     struct tcp_group *groups, size_t n)
{
	struct tcp_group *g = w->has_group ? find_group(groups, n, w->group) : NULL;
	struct tcp_connection *c;

	if (!g)
		return;
	c = connection_find(t, w->cookie);
	if (!c) {
		c = connection_add(t, w);
		if (c && g->already_counted)
			c->bytes = w->bytes;
	}
	if (!c)
		return;
	c->seen = t->dump_number;
	count_bytes(c, g, w->bytes);
}

/* Counts a destroyed socket's last bytes. The report lacks the cgroup, so use the stored one. */
static void on_socket_destroyed(struct tcp_bytes *t, const struct socket_report *w,
				struct tcp_group *groups, size_t n)
{
	struct tcp_connection *c = connection_find(t, w->cookie);

	if (!c)
		return;
	count_bytes(c, find_group(groups, n, c->group), w->bytes);
	connection_drop(t, c);
}

/* Drops sockets that two dumps have missed: a socket's final report may arrive a little late. */
static void forget_unseen(struct tcp_bytes *t)
{
	struct tcp_connection *c, *next;

	HASH_ITER (hh, t->table, c, next)
		if (t->dump_number - c->seen > 1)
			connection_drop(t, c);
}

/* ------------------------------------------------------------------ netlink */

static uint64_t number_at(const char *p)
{
	uint64_t n;

	memcpy(&n, p, sizeof(n));
	return n;
}

static bool parse_socket(const char *p, size_t len, struct socket_report *ret)
{
	struct inet_diag_msg m;
	struct nlattr a;
	bool has_info = false;

	if (len < sizeof(m))
		return false;
	memcpy(&m, p, sizeof(m));
	*ret = (struct socket_report){.cookie = (uint64_t)m.id.idiag_cookie[1] << 32 |
						m.id.idiag_cookie[0]};
	p += NLMSG_ALIGN(sizeof(m));
	len -= NLMSG_ALIGN(sizeof(m)) < len ? NLMSG_ALIGN(sizeof(m)) : len;
	while (len >= sizeof(a)) {
		size_t step;

		memcpy(&a, p, sizeof(a));
		step = NLMSG_ALIGN((size_t)a.nla_len);
		if (a.nla_len < sizeof(a) || a.nla_len > len)
			return false;
		if (a.nla_type == INET_DIAG_INFO && a.nla_len >= sizeof(a) + INFO_MIN) {
			const char *info = p + sizeof(a);

			ret->bytes =
				number_at(info + offsetof(struct tcp_info, tcpi_bytes_acked)) +
				number_at(info + offsetof(struct tcp_info, tcpi_bytes_received));
			has_info = true;
		} else if (a.nla_type == INET_DIAG_CGROUP_ID &&
			   a.nla_len >= sizeof(a) + sizeof(uint64_t)) {
			ret->group = number_at(p + sizeof(a));
			ret->has_group = true;
		}
		if (step >= len)
			break;
		p += step;
		len -= step;
	}
	return has_info;
}

typedef void socket_report_fn(struct tcp_bytes *t, const struct socket_report *w,
			      struct tcp_group *groups, size_t n);

/* Calls @fn for each socket in a reply. Returns 1 if more follow, 0 at the end, or -errno. */
static int parse_reply(struct tcp_bytes *t, const char *buf, size_t len, socket_report_fn *fn,
		       struct tcp_group *groups, size_t n)
{
	struct nlmsghdr h;
	struct socket_report w;
	int error;

	while (len >= sizeof(h)) {
		memcpy(&h, buf, sizeof(h));
		if (h.nlmsg_len < sizeof(h) || h.nlmsg_len > len)
			return -EPROTO;
		if (h.nlmsg_type == NLMSG_DONE)
			return 0;
		if (h.nlmsg_type == NLMSG_ERROR) {
			if (h.nlmsg_len < sizeof(h) + sizeof(error))
				return -EPROTO;
			memcpy(&error, buf + sizeof(h), sizeof(error));
			return error < 0 ? error : -EPROTO;
		}
		if ((h.nlmsg_type == SOCK_DIAG_BY_FAMILY || h.nlmsg_type == TCPDIAG_GETSOCK) &&
		    parse_socket(buf + sizeof(h), h.nlmsg_len - sizeof(h), &w))
			fn(t, &w, groups, n);
		if (NLMSG_ALIGN(h.nlmsg_len) >= len)
			break;
		buf += NLMSG_ALIGN(h.nlmsg_len);
		len -= NLMSG_ALIGN(h.nlmsg_len);
	}
	return 1;
}

/*
 * One step of the filter: accept the socket if it is in this group, else try the next step. A jump
 * to the exact end of the program accepts; a jump beyond it rejects.
 */
struct filter_step {
	struct inet_diag_bc_op is;
	uint32_t id[2];
	struct inet_diag_bc_op jump;
};

struct dump_request {
	struct nlmsghdr n;
	struct inet_diag_req r;
	struct nlattr a;
	struct filter_step steps[FILTER_GROUPS];
};

static size_t fill_filter(struct dump_request *q, const struct tcp_group *groups, size_t count)
{
	if (!count || count > FILTER_GROUPS)
		return 0;
	for (size_t i = 0; i < count; i++) {
		struct filter_step *s = &q->steps[i];
		size_t rest = (count - i) * sizeof(*s);

		s->is.code = INET_DIAG_BC_CGROUP_COND;
		s->is.yes = sizeof(s->is) + sizeof(s->id);
		s->is.no = (uint16_t)(i + 1 < count ? sizeof(*s) : rest + sizeof(s->is));
		memcpy(s->id, &groups[i].id, sizeof(s->id));
		s->jump.code = INET_DIAG_BC_JMP;
		s->jump.yes = sizeof(s->jump);
		s->jump.no = (uint16_t)(rest - s->is.yes);
	}
	q->a.nla_type = INET_DIAG_REQ_BYTECODE;
	q->a.nla_len = (uint16_t)(sizeof(q->a) + count * sizeof(*q->steps));
	return q->a.nla_len;
}

/*
 * Dumps the groups' sockets. Uses the old request format, which covers IPv4 and IPv6 in one walk of
 * the kernel's table. That walk dominates the cost, as the table has several hundred thousand
 * slots.
 */
static int dump_sockets(struct tcp_bytes *t, struct tcp_group *groups, size_t count)
{
	static _Alignas(8) char buf[REPLY_MAX];
	static struct dump_request q;
	ssize_t got;
	int r;

	q = (struct dump_request){.n.nlmsg_type = TCPDIAG_GETSOCK,
				  .n.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP,
				  .n.nlmsg_seq = t->dump_number};
	q.r.idiag_family = AF_INET;
	q.r.idiag_ext = 1 << (INET_DIAG_INFO - 1);
	q.r.idiag_states = STATES;
	q.n.nlmsg_len =
		(uint32_t)(offsetof(struct dump_request, a) + fill_filter(&q, groups, count));
	if (send(t->fd, &q, q.n.nlmsg_len, 0) < 0)
		return -errno;
	do {
		got = recv(t->fd, buf, sizeof(buf), 0);
		r = got < 0 ? -errno
			    : parse_reply(t, buf, (size_t)got, on_socket_listed, groups, count);
	} while (r > 0);
	return r;
}

/*
 * Reads the reports of destroyed sockets. Reports that overflow the buffer are lost; the next poll
 * comes soon.
 */
static void read_destroyed_sockets(struct tcp_bytes *t, struct tcp_group *groups, size_t count)
{
	_Alignas(8) char buf[2048];
	ssize_t got;

	while (t->destroy_fd >= 0) {
		got = recv(t->destroy_fd, buf, sizeof(buf), MSG_DONTWAIT);
		if (got >= 0)
			(void)parse_reply(t, buf, (size_t)got, on_socket_destroyed, groups, count);
		else if (errno != ENOBUFS)
			return;
	}
}

static int open_diag(uint32_t groups)
{
	/* The kernel answers within recv(); the timeout only guards the event loop. */
	const struct timeval timeout = {.tv_usec = 100000};
	struct sockaddr_nl a = {.nl_family = AF_NETLINK, .nl_groups = groups};
	_cleanup_fd_ int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);

	if (fd < 0 || bind(fd, (void *)&a, sizeof(a)) < 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0)
		return -errno;
	return steal_fd(&fd);
}

/* Subscribes to destroyed sockets only while needed: each one in the namespace costs a message. */
static void watch_destroyed_sockets(struct tcp_bytes *t, bool on)
{
	if (!on)
		t->destroy_fd = fd_close(t->destroy_fd);
	else if (t->destroy_fd < 0)
		t->destroy_fd = open_diag(1u << (SKNLGRP_INET_TCP_DESTROY - 1) |
					  1u << (SKNLGRP_INET6_TCP_DESTROY - 1));
}

/* ------------------------------------------------------------------ polling */

/*
 * Reads how many connections were ever made: ActiveOpens + PassiveOpens in the second "Tcp:" line.
 * The first line holds the names.
 */
static bool connections_made(const struct tcp_bytes *t, uint64_t *ret)
{
	char text[SNMP_MAX];
	uint64_t active, passive;
	const char *p;
	ssize_t n = t->snmp_fd < 0 ? -1 : pread(t->snmp_fd, text, sizeof(text) - 1, 0);

	if (n < 0)
		return false;
	text[n] = '\0';
	p = strstr(text, "\nTcp: ");
	p = p ? strstr(p + 1, "\nTcp: ") : NULL;
	if (!p || sscanf(p, "\nTcp: %*s %*s %*s %*s %" SCNu64 " %" SCNu64, &active, &passive) != 2)
		return false;
	*ret = active + passive;
	return true;
}

/* Notes new connections in the namespace. Returns true if the next dump can be skipped. */
static bool update_idle_state(struct tcp_bytes *t)
{
	uint64_t made = 0, before = t->connections_made;
	bool known = connections_made(t, &made);

	t->connections_made = made;
	if (!known || made != before)
		t->empty_dumps = 0;
	return t->empty_dumps >= QUIET_LOOKS;
}

int tcp_bytes_poll(struct tcp_bytes *t, struct tcp_group *groups, size_t count)
{
	int r;

	if (!count) {
		watch_destroyed_sockets(t, false);
		t->empty_dumps = 0;
		return 0;
	}
	qsort(groups, count, sizeof(*groups), by_id);
	if (update_idle_state(t))
		return 0;
	t->dump_number++;
	read_destroyed_sockets(t, groups, count);
	r = dump_sockets(t, groups, count);
	if (r < 0)
		return r;
	forget_unseen(t);
	watch_destroyed_sockets(t, t->table);
	t->empty_dumps = t->table ? 0 : t->empty_dumps + 1;
	return 0;
}

int tcp_bytes_new(struct tcp_bytes **ret)
{
	struct tcp_bytes *t = calloc(1, sizeof(*t));

	if (!t)
		return -ENOMEM;
	t->destroy_fd = -1;
	t->snmp_fd = open("/proc/self/net/snmp", O_RDONLY | O_CLOEXEC);
	t->fd = open_diag(0);
	if (t->fd < 0) {
		int r = t->fd;

		tcp_bytes_free(t);
		return r;
	}
	*ret = t;
	return 0;
}

struct tcp_bytes *tcp_bytes_free(struct tcp_bytes *t)
{
	struct tcp_connection *c, *next;

	if (!t)
		return NULL;
	HASH_ITER (hh, t->table, c, next)
		connection_drop(t, c);
	fd_close(t->fd);
	fd_close(t->destroy_fd);
	fd_close(t->snmp_fd);
	free(t);
	return NULL;
}
