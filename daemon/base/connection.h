/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A message channel (common/net/channel.h) in the daemon's event loop, used for peers and local
 * sockets alike. Sending never blocks and never frees the connection; the loop reports a broken
 * connection later, by calling closed().
 */
#ifndef MOSIX_DAEMON_BASE_CONNECTION_H
#define MOSIX_DAEMON_BASE_CONNECTION_H

#include <ev.h>
#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "common/net/channel.h"

/*
 * Back pressure, in queued bytes: above the high mark a connection blocks the connections that feed
 * it, and below the low mark it unblocks them.
 */
#define CONN_HIGH_WATER (2u << 20)
#define CONN_LOW_WATER (512u << 10)

/* frame() returns this to get the same frame again in a moment. The later ones wait behind it. */
#define CONN_FRAME_LATER 2

struct conn;

struct conn_ops {
	/* Called when the handshake is complete. May be NULL. */
	void (*ready)(struct conn *c);
	/*
	 * Checks the header of a frame. A negative errno closes the connection with that error. May
	 * be NULL.
	 */
	int (*check)(struct conn *c, uint16_t type, uint32_t len);
	/*
	 * Handles a frame, and may call conn_free(). A negative errno closes the connection with
	 * that error.
	 */
	int (*frame)(struct conn *c, struct chan_frame *f);
	/*
	 * Asks whether the frames that have been read must wait. Nothing more is read meanwhile,
	 * and the question comes again without @has_read. May be NULL.
	 */
	bool (*must_wait)(struct conn *c, bool has_read);
	/* Called when the connection has broken or ended (@error < 0). Must call conn_free(). */
	void (*closed)(struct conn *c, int error);
};

struct conn {
	struct ev_loop *loop;
	struct chan *chan;
	const struct conn_ops *ops;
	void *owner;
	struct ev_io io;
	struct ev_idle flush;    /* never started; pending until new output is first written */
	struct ev_timer rest;    /* runs while frames wait for the next turn */
	struct conn *blocked_on; /* reading pauses until its queue has drained */
	struct conn *blocked;    /* connections that wait for our queue to drain */
	struct conn *blocked_next;
	int error;          /* first send error; the loop reports it */
	unsigned int depth; /* nested runs of its callbacks */
	unsigned int waits; /* how often in a row the frames have had to wait */
	bool ready;
	bool freed; /* conn_free() was called; it takes effect at depth 0 */
};

/* Takes ownership of @chan, even on failure. Returns 0 or -ENOMEM. */
int conn_new(struct conn **ret, struct ev_loop *loop, struct chan *chan, const struct conn_ops *ops,
	     void *owner);
/* Frees @c; safe even in its own callbacks. Accepts NULL and returns NULL. */
struct conn *conn_free(struct conn *c);

/* Returns 0, or a negative errno after which closed() follows; -ENOTCONN if @c is NULL. */
int conn_send(struct conn *c, uint16_t type, const ProtobufCMessage *m, int fd);
int conn_send_raw(struct conn *c, uint16_t type, const void *body, size_t len);
/* Makes the loop ask must_wait() again without a pause, if frames wait. */
void conn_ask_again(struct conn *c);
/* Marks @c as broken. The loop then calls closed() with @error. */
void conn_fail(struct conn *c, int error);
/* Stops reading @from while the send queue of @to is too long. */
void conn_push_back(struct conn *from, struct conn *to);

#endif
