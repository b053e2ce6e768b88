/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Checks and unpacks the messages from other nodes, and from this node to itself, and hands each to
 * the part that has subscribed to its type (daemon/base/events.h).
 */
#ifndef MOSIX_DAEMON_CLUSTER_DISPATCH_H
#define MOSIX_DAEMON_CLUSTER_DISPATCH_H

#include <stddef.h>
#include <stdint.h>

struct mosixd;

/* A handler returns this to leave the message to a higher layer that handles the same type. */
#define MESSAGE_NOT_MINE 1

struct message_handler {
	uint16_t type;
	/*
	 * @m is the unpacked message, or a struct raw_message. Returns 0 or -EPROTO; for a message
	 * of another node also CONN_FRAME_LATER.
	 */
	int (*handle)(struct mosixd *d, uint32_t from, void *m);
};

/* The body of a message that is not a protobuf message. */
struct raw_message {
	const uint8_t *body;
	size_t len;
};

/* Defines call_@fn(), which fits a struct message_handler and calls @fn with its own type. */
#define MESSAGE_HANDLER(fn)                                            \
	static int call_##fn(struct mosixd *d, uint32_t from, void *m) \
	{                                                              \
		return fn(d, from, m);                                 \
	}

/* Returns 0, or -EPROTO if @from has broken the protocol: the caller drops the link. */
int dispatch(struct mosixd *d, uint32_t from, uint16_t type, const uint8_t *body, size_t len);

/* A message that waits for a link or for the event loop. An empty queue is NULL. */
struct queued_message {
	struct queued_message *prev, *next;
	uint16_t type;
	size_t len;
	uint8_t body[];
};

/* Appends a copy of a message to *@queue. Returns 0 or -ENOMEM. */
int message_queue_add(struct queued_message **queue, uint16_t type, const void *body, size_t len);
/* Removes and returns the oldest message, which the caller frees, or returns NULL. */
struct queued_message *message_queue_take(struct queued_message **queue);

int loopback_new(struct mosixd *d);
void loopback_free(struct mosixd *d);
/* Queues a message from this node to itself. The event loop dispatches it later. */
int loopback_send(struct mosixd *d, uint16_t type, const void *body, size_t len);

#endif
