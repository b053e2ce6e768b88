/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes the options of listeners for a moment; see listeners.h. */
#include "ckpt/sockets/listeners.h"

#include <errno.h>

#include "common/array.h"
#include "common/fd.h"

#define WINDOW_SCALE_MAX 14u
#define RECEIVE_BUFFER_LOCK 2 /* in SO_BUF_LOCK */

int listeners_borrow(struct listeners *l, const struct job_sockets *s)
{
	for (size_t i = 0; i < s->count; i++) {
		const int fd = s->list[i].fd;
		struct flow f;

		if (!s->list[i].listens || socket_flow(fd, &f) < 0)
			continue;
		if (ARRAY_RESERVE(l->list, l->capacity, l->count + 1) < 0)
			return -ENOMEM;
		l->list[l->count++] = (struct listener){
			.fd = fd,
			.port = f.local_port,
			.deferral = socket_get_int(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT),
			.buffer = socket_get_int(fd, SOL_SOCKET, SO_RCVBUF),
			.buffer_locks = socket_get_int(fd, SOL_SOCKET, SO_BUF_LOCK),
			.window_clamp = socket_get_int(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP),
		};
		(void)socket_set_int(fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, 0);
	}
	return 0;
}

/* Linux doubles the size that is set, and locks it. */
static void set_sizes(int fd, int buffer, int locks, int window_clamp)
{
	(void)socket_set_int(fd, SOL_SOCKET, SO_RCVBUFFORCE, buffer / 2);
	(void)socket_set_int(fd, SOL_SOCKET, SO_BUF_LOCK, locks);
	(void)socket_set_int(fd, IPPROTO_TCP, TCP_WINDOW_CLAMP, window_clamp);
}

/*
 * A connection inherits the buffer's size, and replayed data takes up to a quarter more memory than
 * its length. The scale is the least that can express the clamp, unless the size is locked.
 */
void listeners_expect(struct listeners *l, uint16_t port, uint32_t window_scale, size_t unread)
{
	const int needed = (int)(unread + unread / 4) + (32 << 10);
	const int clamp = UINT16_MAX
			  << (window_scale < WINDOW_SCALE_MAX ? window_scale : WINDOW_SCALE_MAX);

	for (struct listener *at = l->list; at < l->list + l->count; at++) {
		if (at->port != port)
			continue;
		at->resized = true;
		set_sizes(at->fd, needed > at->buffer ? needed : at->buffer,
			  at->buffer_locks & ~RECEIVE_BUFFER_LOCK, clamp);
	}
}

void listeners_return(struct listeners *l)
{
	for (size_t i = 0; i < l->count; i++) {
		const struct listener *at = &l->list[i];

		(void)socket_set_int(at->fd, IPPROTO_TCP, TCP_DEFER_ACCEPT, at->deferral);
		/* A clamp cannot be removed, but the largest one has no effect. */
		if (at->resized)
			set_sizes(at->fd, at->buffer, at->buffer_locks,
				  at->window_clamp > 0 ? at->window_clamp : INT32_MAX);
	}
	free(l->list);
	*l = (struct listeners){0};
}
