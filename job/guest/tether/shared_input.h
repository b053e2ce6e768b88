/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fetches input that an automatic child shares with other processes: a pipe with further readers,
 * or the terminal. The deputy takes nothing of it until the job waits for it. For each read() of a
 * pipe, the deputy then makes the same read(), and the job finds the result in its own pipe. So the
 * job waits as it always does: a signal can interrupt it, and it can move.
 *
 * If the job waits in another way, the deputy shows it all input from then on, as mosix-run does.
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
	bool is_open[LINK_STREAM_END];     /* LINK_WANT_ALL has been sent */
	uint64_t sampled[LINK_STREAM_END]; /* streams_input_total() at the last sample */
};

/* Lists the descriptors on which the job has got such input, and returns their number. */
uint8_t shared_input_list(const Mosix__JobSpec *spec, uint32_t ret[SHARED_INPUT_FDS_MAX]);
/* True if @stream is a pipe on demand, and none of its input waits here. */
bool shared_input_is_at_home(const struct shared_input *s, unsigned int stream);
/* Fetches what a held call waits for. Returns true if it has just asked for all of an input. */
bool shared_input_fetch(struct shared_input *s, const struct awaited_input *a);
/* The same for the calls that a sample has found, which may have ended since. */
void shared_input_fetch_sampled(struct shared_input *s, const struct awaited_input *a);

#endif
