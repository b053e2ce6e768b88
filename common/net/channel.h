/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A channel carries the messages between MOSIX processes over a stream. Each frame is a
 * little-endian header {u32 length, u16 type, u16 flags} followed by the body. Output is queued,
 * and the owner drives the channel from its event loop:
 *
 *	events = chan_events(c);            // POLLIN and/or POLLOUT to wait for
 *	r = chan_process(c);                // handshake, write queued output, read input
 *	while ((r = chan_next(c, &f)) > 0)  // take the frames that have arrived
 *		...
 *	if (r < 0) ...                      // closed, after all received frames were taken
 *
 * A frame's body stays valid until the next chan_next() or chan_process(). The channel reads no
 * further input until the owner has taken all complete frames, which gives back-pressure.
 */
#ifndef MOSIX_COMMON_NET_CHANNEL_H
#define MOSIX_COMMON_NET_CHANNEL_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/stream.h"

#define CHAN_HEADER 8
#define CHAN_FRAME_MAX (4u << 20) /* hard limit for a body of any type */
#define CHAN_FLAG_FD 1u           /* one descriptor travels with the frame (AF_UNIX only) */

struct chan;

struct chan_frame {
	uint16_t type;
	const uint8_t *body;
	uint32_t len;
	bool has_fd; /* the frame carries a descriptor: see chan_take_fd() */
};

/*
 * Creates a channel and takes ownership of @s, even on failure. @max_body (at most CHAN_FRAME_MAX)
 * limits received bodies. @max_queue limits the queued output; beyond it, chan_send() returns
 * -ENOBUFS.
 */
int chan_new(struct chan **ret, struct stream *s, uint32_t max_body, size_t max_queue);
struct chan *chan_free(struct chan *c);
void chan_freep(struct chan **c);

/*
 * A shared limit on the buffers of several channels, such as those of one user. A channel that
 * would exceed it fails with -ENOBUFS.
 */
struct chan_budget {
	size_t used, max;
};
/* Call this before the channel is first used. The budget must outlive the channel. */
void chan_set_budget(struct chan *c, struct chan_budget *b);
/*
 * The channel calls @check as soon as it has a frame's header. A negative result rejects the frame
 * and breaks the channel with that error.
 */
typedef int chan_check_fn(void *arg, uint16_t type, uint32_t len);
void chan_set_check(struct chan *c, chan_check_fn *check, void *arg);
/* Frees the buffers that are empty. This invalidates the bodies of frames returned earlier. */
void chan_release_buffers(struct chan *c);
/* Keeps empty buffers of up to @size bytes, so that steady bursts need not grow them again. */
void chan_keep_buffers(struct chan *c, size_t size);

/* Returns the descriptor to wait for; see stream_wait_fd(). */
int chan_fd(const struct chan *c);
short chan_events(const struct chan *c);
/* True once the handshake is done (at once for plain streams). */
bool chan_is_ready(const struct chan *c);

/*
 * Advances the handshake, writes and reads. Returns 0, or a negative errno if the channel is
 * broken: -ECONNRESET, -EPIPE (also for an orderly close by the peer), -EACCES (wrong key), -EPROTO
 * (bad frame), … It returns 0 as long as complete frames are waiting; chan_next() then returns the
 * error after the last frame.
 */
int chan_process(struct chan *c);
/* Only writes queued output, as far as it fits. chan_process() reports an error later. */
void chan_write(struct chan *c);

/* Returns 1 and the next frame, 0 if no frame is complete, or an error as chan_process() does. */
int chan_next(struct chan *c, struct chan_frame *ret);
/* Puts back @f, which chan_next() has returned last, with its descriptor. */
void chan_unread(struct chan *c, const struct chan_frame *f);
/*
 * Hands the descriptor of the frame that chan_next() returned last to the caller; returns -1 if it
 * has none. The next chan_next(), chan_process() or chan_free() closes a descriptor that was not
 * taken.
 */
int chan_take_fd(struct chan *c);

/*
 * Queues a frame, with a duplicate of @fd unless that is -1. Returns 0, -ENOBUFS, -EMSGSIZE,
 * -ENOMEM, or the error that broke the channel.
 */
int chan_send(struct chan *c, uint16_t type, const void *body, size_t len, int fd);
/* The same for a body in two parts, without a descriptor. */
int chan_send_parts(struct chan *c, uint16_t type, const void *head, size_t head_len,
		    const void *rest, size_t rest_len);
size_t chan_queued(const struct chan *c);
/* True if a write has failed, so that the peer has not got the whole of the last frame. */
bool chan_has_lost_output(const struct chan *c);

/* Blocking calls for tools and workers. Timeouts are in milliseconds; -1 waits for ever. */
int chan_flush(struct chan *c, int timeout_ms);
int chan_recv(struct chan *c, struct chan_frame *ret, int timeout_ms); /* 1 or -errno */

#endif
