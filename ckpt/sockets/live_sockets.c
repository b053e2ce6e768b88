/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes, restores and resumes the sockets of a job; see live_sockets.h. */
#include "ckpt/sockets/live_sockets.h"

#include <errno.h>

#include "ckpt/sockets/sockets_priv.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"

/* Room for the burst of datagrams that the relay has held. Only root can set so large a buffer. */
#define EXTRA_BUFFER (256 << 20)

static int set_filter(struct live_sockets *l, enum loopback_filter filter)
{
	if (l->filter == filter)
		return 0;
	l->filter = filter;
	return loopback_filter_set(filter);
}

int live_sockets_take(struct live_sockets *l, const char *cgroup, uint32_t address,
		      const struct socket_table *t)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	const Sockets__State empty = SOCKETS__STATE__INIT;
	bool waits_inside = false;
	int r;

	live_sockets_shrink_buffers(l, cgroup);
	l->state = msg_copy(&empty.base);
	if (!l->state)
		return -ENOMEM;
	for (size_t i = 0; i < t->count; i++) {
		const struct socket_row *row = &t->rows[i];

		if (!row->flow.remote_port || !flow_is_internal(&row->flow))
			continue;
		l->state->has_internal = l->state->internal = true;
		waits_inside |= !row->held && !socket_row_is_closing(row);
	}
	r = set_filter(l, waits_inside ? LOOPBACK_DROPS_RESETS : LOOPBACK_OPEN);
	if (r == 0)
		r = job_sockets_open(&s, cgroup);
	if (r == 0)
		r = options_read(&s, l->state);
	if (r == 0)
		r = finished_read(&s, l->state);
	if (r == 0)
		r = connections_take(&s, t, &l->sniffer, l->state);
	if (r == 0)
		r = datagrams_take(&s, address, l->state);
	return r < 0 ? r : live_sockets_prepare(l);
}

/* ------------------------------------------------------------------ receive buffers */

/* Linux reports twice the size that was set. */
static void add_to_buffer(int fd, int bytes)
{
	const int size = socket_get_int(fd, SOL_SOCKET, SO_RCVBUF);

	if (size > -bytes && size <= INT32_MAX - EXTRA_BUFFER)
		(void)socket_set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, (size + bytes) / 2);
}

static int compare_inodes(const void *a, const void *b)
{
	const ino_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static void enlarge_buffers(struct live_sockets *l, const struct job_sockets *s)
{
	for (size_t i = 0; i < s->count; i++) {
		if (s->list[i].tcp ||
		    ARRAY_RESERVE(l->enlarged, l->enlarged_capacity, l->enlarged_count + 1) < 0)
			continue;
		l->enlarged[l->enlarged_count++] = s->list[i].inode;
		add_to_buffer(s->list[i].fd, EXTRA_BUFFER);
	}
}

void live_sockets_shrink_buffers(struct live_sockets *l, const char *cgroup)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};

	/* Closing a packet socket takes many milliseconds, so that has waited until now too. */
	l->sniffer = fd_close(l->sniffer);
	if (!l->enlarged_count || job_sockets_open(&s, cgroup) < 0)
		return;
	qsort(l->enlarged, l->enlarged_count, sizeof(*l->enlarged), compare_inodes);
	for (size_t i = 0; i < s.count; i++)
		if (bsearch(&s.list[i].inode, l->enlarged, l->enlarged_count, sizeof(*l->enlarged),
			    compare_inodes))
			add_to_buffer(s.list[i].fd, -EXTRA_BUFFER);
	l->enlarged_count = 0;
}

/* ------------------------------------------------------------------ putting back */

/* Continues after an error, so that a job that stays gets back as much as possible. */
static int put_back(struct live_sockets *l, const struct job_sockets *s, bool internal_only)
{
	int connections, datagrams, filter;

	enlarge_buffers(l, s);
	connections = l->filter == LOOPBACK_OPEN ? 0 : set_filter(l, LOOPBACK_DROPS_RESETS);
	if (connections == 0)
		connections = connections_put_back(s, l->state, internal_only);
	datagrams = datagrams_put_back(l->state);
	filter = set_filter(l, LOOPBACK_OPEN);
	return connections < 0 ? connections : datagrams < 0 ? datagrams : filter;
}

static void leave_repair_mode(int fd)
{
	if (socket_get_int(fd, IPPROTO_TCP, TCP_REPAIR) == TCP_REPAIR_ON)
		(void)socket_leave_repair(fd, TCP_REPAIR_OFF);
}

int live_sockets_resume(struct live_sockets *l, const char *cgroup)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	int opened, r;

	if (!l->state)
		return 0;
	opened = job_sockets_open(&s, cgroup);
	for (size_t i = 0; i < s.count; i++)
		leave_repair_mode(s.list[i].fd);
	r = put_back(l, &s, false);
	msg_free(steal_ptr(l->state));
	return opened < 0 ? opened : r;
}

int live_sockets_prepare(struct live_sockets *l)
{
	return set_filter(l, l->state->internal ? LOOPBACK_DROPS_ALL : LOOPBACK_OPEN);
}

static void reset_if_external(const struct job_socket *s)
{
	struct flow f;

	if (s->tcp && socket_flow(s->fd, &f) == 0 && f.remote_port && !flow_is_internal(&f))
		socket_disconnect(s->fd);
}

int live_sockets_restore(struct live_sockets *l, const char *cgroup, bool from_checkpoint)
{
	_cleanup_(job_sockets_close) struct job_sockets s = {0};
	int r = job_sockets_open(&s, cgroup);

	if (r < 0)
		return r;
	options_put_back(&s, l->state);
	r = put_back(l, &s, from_checkpoint);
	/* This comes after the filter, which would drop its resets. */
	if (r == 0)
		r = finished_put_back(&s, l->state);
	for (size_t i = 0; from_checkpoint && i < s.count; i++)
		reset_if_external(&s.list[i]);
	msg_free(steal_ptr(l->state));
	return r;
}
