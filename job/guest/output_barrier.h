/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a job's output, posts and carried data ahead of what it does afterwards.
 *
 * A pipe, terminal or connection gets its turn (turns.h) when the deputy has written the output of
 * the earlier turns.
 *
 * Before mosix-mfs passes a change or an unlock on, it connects to a socket of the guest and waits
 * (mfsfuse/client/dispatch/output_barrier.h). The guest ends the connection once the deputy has
 * written all that the job had written by then. Until then it sends a byte each second.
 *
 * The guest also sends an epoll descriptor, which is readable whenever output may be under way. It
 * watches the job's pipes and terminal, and a flag. The guest raises that flag before it reads any
 * output, and lowers it when the deputy has confirmed all.
 *
 * The job's write has returned where a full pipe would have held it, so the pipe's reader may be
 * waiting for this very change. And the change may come from a process that writes no output. So:
 *
 * - Turns and changes wait for a stream for one second. Then they pass it until it has caught up.
 * - An unlock waits while the reader takes anything. If it takes nothing for long, the guest tells
 *   the user, and makes no unlock of this copy wait any more.
 *
 * At home the job changes files in the kernel, and writes to the user's pipe itself (lent_pipes.h).
 */
#ifndef MOSIX_JOB_GUEST_OUTPUT_BARRIER_H
#define MOSIX_JOB_GUEST_OUTPUT_BARRIER_H

#include "job/guest/carried/carried.h"
#include "job/guest/streams.h"

struct output_barrier;

struct output_barrier *output_barrier_new(const struct job_copy *copy,
					  struct daemon_connection *daemon, struct streams *streams,
					  struct carried *carried);
/* Does nothing for a job that is at home or detached. Returns 0, or a negative errno and @e. */
int output_barrier_listen(struct output_barrier *b, struct err *e);
/* True if a thread of the job may wait for the guest. It cannot be frozen meanwhile. */
bool output_barrier_may_hold(const struct output_barrier *b);
bool output_barrier_holds_unlock(const struct output_barrier *b);
/* True if this copy has given up a lock. */
bool output_barrier_has_seen_unlock(const struct output_barrier *b);
/* Call it first in each pass of the loop. */
void output_barrier_give_turns(struct output_barrier *b);
/*
 * Call it in each pass of the loop, after all that reads output and before streams_before_wait().
 * A frozen job's output is served only if it @is_freezing.
 */
void output_barrier_before_wait(struct output_barrier *b, bool is_freezing);
/* Lets the changes go whose output has arrived. Call it while the loop waits for a freeze. */
void output_barrier_serve_now(struct output_barrier *b);
/* Lets all requests go from now on, so that the job's processes can die. */
void output_barrier_end(struct output_barrier *b);

#endif
