/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lane carries the records about a job's carried descriptors (doc/carried.md). It is a second
 * endpoint on the path of the job link, so it loses and repeats nothing. Unlike the first one it
 * belongs to one copy of the job, and does not move.
 *
 * The guest opens it with its first record. The guest's HELLO has a random *epoch* as its seq; when
 * that changes, the deputy begins anew.
 *
 * A record is a u32 kind, a u32 id, an i32 value, a u32 length and that many bytes. The guest
 * gives each descriptor an id, and uses none twice. Across epochs only the deputy's own number of
 * a descriptor names it.
 */
#ifndef MOSIX_JOB_LINK_LANE_H
#define MOSIX_JOB_LINK_LANE_H

#include <limits.h>

#include "job/link/endpoint.h"
#include "job/link/socket_facts.h"

#define LANE_DATA_MAX (32u << 10) /* a unix socket takes this much in one piece */
#define LANE_WINDOW (256u << 10)  /* bytes of one socket's input without LANE_TAKEN */
/* The same for its output, which must fit into the real socket beside a full stand-in's. */
#define LANE_OUTPUT_WINDOW (64u << 10)
#define LANE_RECORD_BYTES 1024 /* each record of output counts as this much longer */

/* Checkpoints and messages have these numbers. */
enum carried_mode {
	CARRIED_OWN = 1, /* a socket that only the job has */
	CARRIED_SHARED,  /* a standard descriptor's connection that others have too */
	CARRIED_KEPT,    /* anything else; the job may only close it */
};

enum lane_kind {
	/* In both directions. */
	LANE_DATA = 1,
	LANE_TAKEN, /* the job has read, or the deputy has written, @value more bytes */
	LANE_END,   /* @value has flags of enum lane_end */

	LANE_PAYLOAD, /* a piece of the data of the next LANE_FORWARD, or of its result */

	/* From the guest. */
	LANE_RESUME, /* close all that has not been adopted */
	LANE_CLOSE,  /* after all data; with a reset if @value is set */
	/* Each of these gets a LANE_RESULT. The first three make a socket, with the new @id. */
	LANE_CONNECT, /* a struct lane_call; @value is the id of a bound socket, or 0 */
	LANE_BIND,    /* a struct lane_call */
	LANE_ACCEPT,  /* at the listener with the id @value */
	LANE_ADOPT,   /* @id now names the deputy's descriptor @value; the body is its mode, a u8 */
	LANE_LISTEN,  /* with the backlog @value */
	/* A struct lane_forward, for @id or else the descriptor @value; see enum lane_forwarded. */
	LANE_FORWARD,
	LANE_HATCH, /* gives a socket through which a guest at home can pass descriptors */
	LANE_GIFT,  /* take the next one from there */
	LANE_SYNC,  /* close that socket; the result shows that all earlier records have acted */

	/* From the deputy. */
	LANE_RESULT,     /* its descriptor or a negative errno; for a socket, struct socket_facts */
	LANE_KNOCK,      /* a client waits at the listener; once after each LANE_ACCEPT */
	LANE_NEEDS_HOME, /* a descriptor, credentials or urgent data wait in the socket */
	LANE_BLOCKED,    /* @value has flags of enum lane_blocked */
};

/* Where output waits for room. */
enum lane_blocked {
	LANE_BLOCKED_OPEN = 1, /* in a socket that the job still has */
	LANE_BLOCKED_SHARED = 2,
};

enum lane_end {
	LANE_END_OUTPUT = 1, /* the sender's side writes no more */
	LANE_END_INPUT = 2,  /* it reads no more */
	LANE_END_RESET = 4,
};

/* It travels only up to the end of the string. */
struct lane_call {
	struct socket_facts socket;
	struct socket_name address;
	uint32_t umask;
	char directory[PATH_MAX]; /* for a relative path, or empty */
};

#define LANE_PAYLOAD_MAX (16u << 20)

/* A call on a kept descriptor. The payload of its result is an i64, and then what it has read. */
struct lane_forward {
	uint64_t number;
	uint64_t args[3]; /* after the descriptor */
};

enum lane_forwarded {
	LANE_FORWARDED_DONE,
	LANE_FORWARDED_WAITS,          /* the call would wait, and has done nothing */
	LANE_FORWARDED_WAITS_FOR_ROOM, /* the rest of a write would wait, and may come in pieces */
	LANE_FORWARDED_BROKEN_PIPE,    /* done; unlike a socket, it signals even after some bytes */
};

struct lane_record {
	enum lane_kind kind;
	uint32_t id;
	int32_t value;
	const void *data;
	size_t len;
};

struct lane;

/* Returns NULL without memory. */
struct lane *lane_new(enum endpoint_side side);
void lane_free(struct lane *l);
/* Returns 0 until the lane is open. */
uint64_t lane_epoch(const struct lane *l);

/* These work as those of endpoint.h, for the frames with is_of_lane. */
void lane_path_up(struct lane *l);
void lane_path_down(struct lane *l);
int lane_receive(struct lane *l, const struct link_frame *f);
bool lane_next_to_send(struct lane *l, struct link_frame *ret);

void lane_send(struct lane *l, struct lane_record record);
/* Sends a record without a body. */
void lane_tell(struct lane *l, enum lane_kind kind, uint32_t id, int32_t value);
void lane_send_payload(struct lane *l, const void *data, size_t len);
/* Peeks at the next record, whose kind the caller must check. It lasts until lane_done(). */
bool lane_next(struct lane *l, struct lane_record *ret);
void lane_done(struct lane *l, const struct lane_record *record);
/* Returns -ENOMEM, -ENOBUFS or -EPROTO once a record has been lost. That is final. */
int lane_error(const struct lane *l);

/* True if no data should be added now. */
bool lane_is_full(const struct lane *l);
/* The second is true once the peer has acted on all that was sent before the first. */
uint64_t lane_mark(const struct lane *l);
bool lane_has_reached(const struct lane *l, uint64_t mark);
/* Lets the records so far act before anything that the job link has yet to send. */
void lane_set_barrier(struct lane *l);
bool lane_has_barrier(const struct lane *l);

#endif
