/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One connection that the deputy holds for its job. Input stays in the socket until the job has
 * read its copy. So the socket is exactly as the job has left it whenever the job takes it back.
 *
 * The job's writes have returned already, so their bytes should be in the socket before it exits or
 * comes home. We therefore keep room for them: we slow the job down early, and may overfill.
 */
#ifndef MOSIX_CLI_RUN_FAMILY_REAL_SOCKET_H
#define MOSIX_CLI_RUN_FAMILY_REAL_SOCKET_H

#include "job/link/fifo.h"
#include "job/link/lane.h"

/* The owner sets the first five fields, and leaves the others zeroed. */
struct real_socket {
	struct lane *lane;
	uint32_t id; /* 0 while no guest knows it */
	int fd;
	bool is_tcp;
	bool is_read; /* by this job alone */

	struct fifo peeked; /* the input that the guest has got */
	bool needs_home;
	unsigned int told_ends; /* enum lane_end */
	struct fifo output;     /* records, each behind its u32 length */
	size_t begun_bytes;     /* of the first one */
	uint32_t written_bytes; /* without a LANE_TAKEN so far */
	bool is_output_ending, has_failed, is_overfull;
};

/*
 * Takes LANE_DATA, LANE_TAKEN or LANE_END. Returns 0, -ENOMEM, -EPROTO, or -ESTALE if another
 * process has read what the job has got too.
 */
int real_socket_take(struct real_socket *s, const struct lane_record *r);
/* Call it after that, and for each event. Returns 0 or -ENOMEM. */
int real_socket_serve(struct real_socket *s);
bool real_socket_has_output(const struct real_socket *s);
/* Forgets the guest. The next one gets the unread input again. */
void real_socket_disown(struct real_socket *s);
/* Leaves the descriptor open. */
void real_socket_done(struct real_socket *s);

#endif
