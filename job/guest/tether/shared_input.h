/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fetches input that an automatic child shares with other processes: a pipe with further readers,
 * or the terminal. The deputy takes nothing of it until the job waits for it. For each read() of a
 * pipe, the deputy then makes the same read(), and the job finds the result in its own pipe. So the
 * job waits as it always does: a signal can interrupt it, and it can move.
 *
 * The filter knows only the numbers of descriptors, so samples find the reads of a duplicate.
 *
 * A job that polls the pipe comes home for the pipe itself (job/guest/lent_pipes.h). If it
 * cannot, the deputy reads as much for the poll as the job has read last. For epoll and for the
 * terminal, the deputy then shows the job all input from now on, as mosix-run does.
 */
#ifndef MOSIX_JOB_GUEST_TETHER_SHARED_INPUT_H
#define MOSIX_JOB_GUEST_TETHER_SHARED_INPUT_H

#include "job/guest/streams.h"
#include "job/guest/tether/awaited_input.h"

#define SHARED_INPUT_FDS_MAX 48

/* The owner sets the first two fields, and leaves the others zeroed. */
struct shared_input {
	const struct job_copy *copy;
	struct streams *streams;
	bool has_locked; /* the job has called flock() away from home */
	bool stays;      /* home has declined the pull for a pipe */
	struct {
		bool is_open;              /* LINK_WANT_ALL has been sent, or the pipe is lent */
		uint32_t length;           /* of the last read */
		bool is_for_read;          /* the last LINK_WANT was */
		unsigned int idle_samples; /* since then, which have found no reader */
		uint64_t sampled;          /* streams_input_total() at the last sample */
	} inputs[LINK_STREAM_END];
};

enum fetched {
	FETCHED_NOTHING,
	FETCHED_FOR_READ,
	FETCHED_FOR_POLL, /* which must wait until the input is here */
	FETCHED_NEEDS_HOME,
};

/* Lists the descriptors on which the job has got such input, and returns their number. */
uint8_t shared_input_list(const Mosix__JobSpec *spec, uint32_t ret[SHARED_INPUT_FDS_MAX]);
/* True if @stream is a pipe on demand, and none of its input waits here. */
bool shared_input_is_at_home(const struct shared_input *s, unsigned int stream);
/* Fetches what a held call waits for. */
enum fetched shared_input_fetch(struct shared_input *s, const struct awaited_input *a);
/* The same for the calls that a sample has found, which may have ended since. */
enum fetched shared_input_fetch_sampled(struct shared_input *s, const struct awaited_input *a);

#endif
