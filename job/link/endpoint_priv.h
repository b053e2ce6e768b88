/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The internals of an endpoint, for endpoint.c, endpoint_control.c and endpoint_pack.c only. */
#ifndef MOSIX_JOB_LINK_ENDPOINT_PRIV_H
#define MOSIX_JOB_LINK_ENDPOINT_PRIV_H

#include "job/link/endpoint.h"
#include "job/link/fifo.h"
#include "job/link/pieces.h"

struct sender {
	struct fifo queue; /* unacknowledged bytes; the first has the offset @base */
	uint64_t base;
	uint64_t sent;  /* next offset to send on this path: base … base + queue.len */
	uint64_t mark;  /* the bytes before this offset go ahead of the unsent events */
	bool eof;       /* no more data will be put */
	bool eof_sent;  /* on this path */
	bool eof_acked; /* the receiver has delivered the EOF */
	bool broken;
	bool answer_due;     /* the reply to BROKEN must still be sent */
	uint64_t consumed;   /* once broken: bytes that the receiver consumed */
	bool has_writes;     /* see endpoint_begin_writes() */
	uint64_t writes_end; /* the bytes before this offset are whole writes */
	uint64_t whole_sent; /* the receiver acknowledges this offset without further frames */
};

struct receiver {
	struct fifo queue;  /* received, not delivered */
	uint64_t delivered; /* bytes passed to the owner, or dropped once broken */
	uint64_t unread;    /* the last of those, which the job has not read yet */
	size_t marked;      /* the last of the queued bytes have come with … */
	uint16_t mark;      /* … this arg */
	bool eof;           /* the stream ends after the queued bytes */
	bool eof_delivered; /* the EOF was delivered */
	bool holds_acks;
	bool broken;
	bool broken_acked;        /* the sender has acknowledged BROKEN */
	uint64_t consumed;        /* once broken: bytes that the reader consumed */
	bool ack_due, broken_due; /* an ACK or a BROKEN must still be sent */
};

struct control_message {
	enum link_kind kind;
	uint16_t arg;
	uint32_t len;
	uint8_t data[ENDPOINT_CONTROL_DATA];
};

/* A ring that holds the messages done + 1 … last, each in the slot given by its number. */
struct control_queue {
	uint64_t done, last;
	struct control_message messages[ENDPOINT_CONTROL_QUEUE];
};

struct endpoint {
	enum endpoint_side side;
	struct {
		struct sender out; /* each side uses only one of the two */
		struct receiver in;
		struct pieces pieces; /* of the queued output */
	} streams[LINK_STREAM_END];   /* the entry LINK_CONTROL stays empty */
	unsigned int stream_end;      /* the streams from this number on do not exist */
	struct control_queue out, in;
	uint64_t control_sent;     /* on this path */
	uint64_t control_sent_max; /* highest number sent on any path; sent messages are final */
	bool marks_are_due;        /* an event has been put since the senders' marks were set */
	bool control_ack_due;
	bool path_up, synced, hello_due;
	uint16_t hello_arg;                 /* arg of the HELLO that is due */
	unsigned int turn;                  /* the stream that was served last */
	uint8_t hello[8 * LINK_STREAM_END]; /* body of the HELLO being sent */
};

/* endpoint_control.c */
struct control_message *control_slot(struct control_queue *q, uint64_t seq);
/* Returns 0, or -EINVAL if the side @from may not send such a message. */
int control_check(enum endpoint_side from, enum link_kind kind, uint16_t arg, size_t len);
/* Returns 0, or -ENOBUFS if the queue is full. */
int control_append(struct control_queue *q, enum link_kind kind, uint16_t arg, const void *data,
		   size_t len);

#endif
