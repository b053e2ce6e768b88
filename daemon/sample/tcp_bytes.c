/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts TCP bytes per cgroup through sock_diag (tcp_bytes.h). */
#include "daemon/sample/tcp_bytes.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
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

#include "common/fd.h"
#include "common/system/sock_diag.h"

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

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

/* The groups of one poll, sorted by id. */
struct poll_round {
	struct tcp_bytes *t;
	struct tcp_group *groups;
	size_t count;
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

static struct tcp_group *find_group(const struct poll_round *p, uint64_t id)
{
	struct tcp_group key = {.id = id};

	return bsearch(&key, p->groups, p->count, sizeof(key), by_id);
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

static bool parse_socket(const struct sock_diag_report *report, struct socket_report *ret)
{
	const struct inet_diag_msg *m = report->head;
	const char *info = sock_diag_attribute(report, INET_DIAG_INFO, INFO_MIN, NULL);
	const char *group =
		sock_diag_attribute(report, INET_DIAG_CGROUP_ID, sizeof(uint64_t), NULL);

	if (!info)
		return false;
	ret->cookie = (uint64_t)m->id.idiag_cookie[1] << 32 | m->id.idiag_cookie[0];
	ret->bytes = number_at(info + offsetof(struct tcp_info, tcpi_bytes_acked)) +
		     number_at(info + offsetof(struct tcp_info, tcpi_bytes_received));
	ret->has_group = group;
	ret->group = group ? number_at(group) : 0;
	return true;
}

static int on_socket_listed(void *arg, const struct sock_diag_report *report)
{
	const struct poll_round *p = arg;
	struct tcp_connection *c;
	struct socket_report w;
	struct tcp_group *g;

	if (!parse_socket(report, &w) || !w.has_group)
		return 0;
	g = find_group(p, w.group);
	if (!g)
		return 0;
	c = connection_find(p->t, w.cookie);
	if (!c) {
		c = connection_add(p->t, &w);
		if (c && g->already_counted)
			c->bytes = w.bytes;
	}
	if (!c)
		return 0;
	c->seen = p->t->dump_number;
	count_bytes(c, g, w.bytes);
	return 0;
}

/* Counts a destroyed socket's last bytes. The report lacks the cgroup, so use the stored one. */
static int on_socket_destroyed(void *arg, const struct sock_diag_report *report)
{
	const struct poll_round *p = arg;
	struct tcp_connection *c;
	struct socket_report w;

	if (!parse_socket(report, &w))
		return 0;
	c = connection_find(p->t, w.cookie);
	if (!c)
		return 0;
	count_bytes(c, find_group(p, c->group), w.bytes);
	connection_drop(p->t, c);
	return 0;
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
static int dump_sockets(struct poll_round *p)
{
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), on_socket_listed, p};
	struct dump_request q = {.r = {.idiag_family = AF_INET,
				       .idiag_ext = 1 << (INET_DIAG_INFO - 1),
				       .idiag_states = STATES}};
	const size_t len = sizeof(q.r) + fill_filter(&q, p->groups, p->count);

	return sock_diag_ask(p->t->fd, TCPDIAG_GETSOCK, NLM_F_DUMP, &q, len, &reader);
}

/*
 * Reads the reports of destroyed sockets. Reports that overflow the buffer are lost; the next poll
 * comes soon.
 */
static void read_destroyed_sockets(struct poll_round *p)
{
	const struct sock_diag_reader reader = {sizeof(struct inet_diag_msg), on_socket_destroyed,
						p};
	int r = 0;

	while (p->t->destroy_fd >= 0 && (r == 0 || r == -ENOBUFS))
		r = sock_diag_receive(p->t->destroy_fd, &reader);
}

/* Subscribes to destroyed sockets only while needed: each one in the namespace costs a message. */
static void watch_destroyed_sockets(struct tcp_bytes *t, bool on)
{
	if (!on)
		t->destroy_fd = fd_close(t->destroy_fd);
	else if (t->destroy_fd < 0)
		t->destroy_fd = sock_diag_open(1u << (SKNLGRP_INET_TCP_DESTROY - 1) |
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
	struct poll_round p = {t, groups, count};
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
	read_destroyed_sockets(&p);
	r = dump_sockets(&p);
	if (r < 0)
		return r;
	forget_unseen(t);
	watch_destroyed_sockets(t, t->table);
	t->empty_dumps = t->table ? 0 : t->empty_dumps + 1;
	return 0;
}

int tcp_bytes_new(struct tcp_bytes **ret)
{
	/* The kernel answers within recv(); the timeout only guards the event loop. */
	const struct timeval timeout = {.tv_usec = 100000};
	struct tcp_bytes *t = calloc(1, sizeof(*t));

	if (!t)
		return -ENOMEM;
	t->destroy_fd = -1;
	t->snmp_fd = open("/proc/self/net/snmp", O_RDONLY | O_CLOEXEC);
	t->fd = sock_diag_open(0);
	if (t->fd < 0 ||
	    setsockopt(t->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) < 0) {
		const int r = t->fd < 0 ? t->fd : -errno;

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
