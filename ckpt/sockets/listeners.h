/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Changes the options of a frozen job's TCP listeners for a moment, so that waiting_connections.c
 * can take and replay handshakes.
 */
#ifndef MOSIX_CKPT_SOCKETS_LISTENERS_H
#define MOSIX_CKPT_SOCKETS_LISTENERS_H

#include "ckpt/sockets/sockets_priv.h"

struct listener {
	int fd; /* borrowed */
	uint16_t port;
	int deferral, buffer, buffer_locks, window_clamp; /* the job's own values */
	bool resized;
};

struct listeners {
	struct listener *list;
	size_t count, capacity;
};

/*
 * Lists the listeners in @s, and switches TCP_DEFER_ACCEPT off: with it, an ACK without data would
 * not complete a handshake. Returns 0 or a negative errno.
 */
int listeners_borrow(struct listeners *l, const struct job_sockets *s);

/* Makes the next connection to @port get this window scale, and room for @unread bytes. */
void listeners_expect(struct listeners *l, uint16_t port, uint32_t window_scale, size_t unread);

/* Gives the listeners their own options back, and frees the list. */
void listeners_return(struct listeners *l);

#endif
