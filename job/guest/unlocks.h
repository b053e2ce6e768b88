/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a job's output ahead of its later unlocks, so that programs can take turns at one pipe or
 * terminal. Before mosix-mfs releases a lock of the job, it connects to JOB_MARK_OUTPUT and waits
 * (mfsfuse/client/ops/unlocks.h). The guest ends the connection once the deputy has written all
 * that the job had written by then. Until then it sends a byte each second.
 *
 * The job's write has returned where a full pipe would have held it, so the pipe's reader may be
 * waiting for this very lock. If the reader takes nothing for long, the guest therefore tells the
 * user, and makes no unlock of this copy wait any more.
 *
 * At home the job unlocks in the kernel, and writes to the user's pipe itself (lent_pipes.h).
 */
#ifndef MOSIX_JOB_GUEST_UNLOCKS_H
#define MOSIX_JOB_GUEST_UNLOCKS_H

#include "job/guest/carried/carried.h"
#include "job/guest/streams.h"

struct unlocks;

struct unlocks *unlocks_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    struct streams *streams, struct carried *carried);
/* Does nothing for a job that is at home or detached. Returns 0, or a negative errno and @e. */
int unlocks_listen(struct unlocks *u, struct err *e);
bool unlocks_may_wait(const struct unlocks *u);
/* True if this copy has given up a lock. */
bool unlocks_have_come(const struct unlocks *u);
/* True while an unlock waits. Its thread cannot be frozen until then. */
bool unlocks_are_waiting(const struct unlocks *u);
/* Call it before streams_before_wait(). A frozen job's output is served only if it @is_freezing. */
void unlocks_before_wait(struct unlocks *u, bool is_freezing);
/* Lets all unlocks go from now on, so that the job's processes can die. */
void unlocks_end(struct unlocks *u);

#endif
