/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Moves the bytes of one connection between its stand-in and the lane. */
#ifndef MOSIX_JOB_CARRIED_SOCKET_FLOW_H
#define MOSIX_JOB_CARRIED_SOCKET_FLOW_H

#include "job/carried/stand_in.h"
#include "job/link/fifo.h"
#include "job/link/lane.h"

/* Counts the traffic on a job's connections. */
struct socket_talk {
	uint64_t bytes;
	uint64_t turns; /* how often the job has written after it had got input */
};

/* The owner sets the first seven fields, and leaves the others zeroed. */
struct socket_flow {
	struct lane *lane;
	uint32_t id;
	struct stand_in *stand_in;
	struct socket_talk *talk;
	const char *cgroup; /* of the job */
	/* May be NULL. Runs after output or its end was read, and before that enters the lane. */
	void (*before_output)(void *arg);
	void *arg;

	struct fifo input; /* that does not fit into the stand-in yet */
	uint64_t given,
		taken;      /* bytes that have gone into it, and that the job has read of those */
	bool has_new_input; /* since the job's last output */
	unsigned int due_ends, done_ends; /* from the deputy: enum lane_end */
	unsigned int told_ends;           /* to it */
	size_t unwritten;                 /* bytes of output that the deputy has not confirmed */
	uint64_t output_mark;             /* of the lane, behind its last output */
	bool has_turn;                    /* its output is read until none is left */
	bool has_read_all, is_reset;
	bool has_lost_extras; /* the job has passed a descriptor with a call that is not held */
};

enum flow_pace {
	FLOW_AS_USUAL,
	FLOW_FLUSH,  /* take all output, although the deputy cannot write it yet */
	FLOW_SETTLE, /* and give no input, because the job is frozen */
};

/* Takes LANE_DATA, LANE_TAKEN or LANE_END. Returns 0, -ENOMEM or -EPROTO. */
int socket_flow_take(struct socket_flow *f, const struct lane_record *r);
/* Returns false once the job has closed the socket, and the deputy has been told so. */
bool socket_flow_serve(struct socket_flow *f, enum flow_pace pace);
/* Only takes its output, as with FLOW_FLUSH. */
void socket_flow_flush(struct socket_flow *f);
/* Returns the events of poll() that need socket_flow_serve(). */
short socket_flow_events(const struct socket_flow *f);
/* True if it needs that from time to time, because no event would show what the job does. */
bool socket_flow_needs_looks(const struct socket_flow *f);

/* True if some of the job's output is not in the lane yet. */
bool socket_flow_has_output(struct socket_flow *f);

/*
 * Tells the deputy exactly how far the frozen job has read. @job_end is a copy of its descriptor.
 * Returns false while some of its output has yet to enter the lane.
 */
bool socket_flow_settle(struct socket_flow *f, int job_end);
void socket_flow_done(struct socket_flow *f);

#endif
