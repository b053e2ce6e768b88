/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job gets a *relayed file* in place of an output file that it shares with others, unless it is
 * lent the real one (lent_files.h). That is a file of a private FUSE mount, which the guest serves.
 * The deputy repeats each write on the real open file, and never splits one. So offset and order
 * are those of a process at home, whatever number the descriptor has by then.
 *
 * A write returns when the deputy has made it. But away from home, while the disk has much room,
 * the next ones return *early*, and travel like the output of a pipe (output_barrier.h). If one of
 * those fails, the stream ends, and the deputy says so and fails too.
 *
 * Away from home, the stat shim takes the file for a kept descriptor (doc/carried.md), so the job
 * sees the attributes of the real one.
 *
 * The kernel does not tell FUSE of an lseek(), so the inherited descriptor cannot seek; the tether
 * forwards that call (job/guest/tether/deputy_calls.h). A process that opens /dev/stdout gets an
 * offset of its own, as it does at home.
 *
 * The stream keeps its pipe. The guest holds the job's end of that while the file is open, so the
 * stream ends and moves like any other (ckpt/preload/dump/hide_relayed.h).
 */
#ifndef MOSIX_JOB_GUEST_RELAYED_FILES_H
#define MOSIX_JOB_GUEST_RELAYED_FILES_H

#include "job/guest/carried/carried.h"
#include "job/guest/streams.h"

struct relayed_files;

struct relayed_files *relayed_files_new(const struct job_copy *copy, struct streams *streams,
					struct carried *carried);
/*
 * Replaces *@fd, the job's end of a pipe, if its stream needs a relayed file. Returns 0, or a
 * negative errno with @e set.
 */
int relayed_files_replace(struct relayed_files *r, int *fd, struct err *e);
bool relayed_files_exist(const struct relayed_files *r);
/* Answers requests, such as criu's, until @fd is readable, for at most @ms. */
void relayed_files_serve_until(void *relayed_files, int fd, int ms);
void relayed_files_on_result(struct relayed_files *r, int64_t result);
/* Call it before the loop waits. */
void relayed_files_before_wait(struct relayed_files *r);
/* True while a call waits for the deputy. Its thread cannot be frozen until then. */
bool relayed_files_is_busy(const struct relayed_files *r);
/*
 * No offset of a process's own survives a move. So this lets all write at the end of the file, if
 * they do so anyway or the job @needs_home.
 */
void relayed_files_give_up_offsets(struct relayed_files *r, bool needs_home);
/* Returns false, and says @why, if the job must not be dumped now. */
bool relayed_files_let_go(const struct relayed_files *r, struct err *why);
/* Makes all calls fail from now on, so that the job's processes can die, and ends the streams. */
void relayed_files_end(struct relayed_files *r);

#endif
