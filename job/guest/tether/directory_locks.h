/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * FUSE does not pass on a flock(2) of a directory, so away from home it would exclude only the
 * processes of one node. The job comes home for it. So it does to lock the pipe of an output, which
 * is the user's only there (job/guest/lent_pipes.h).
 */
#ifndef MOSIX_JOB_GUEST_TETHER_DIRECTORY_LOCKS_H
#define MOSIX_JOB_GUEST_TETHER_DIRECTORY_LOCKS_H

#include "job/container/stdio_ends.h"
#include "job/guest/tether/judge.h"

/* True if this flock() is for a directory. Never blocks. */
bool directory_lock_is(const struct held_call *call);
/* The same for the pipe of an output. */
bool directory_lock_is_on_output(const struct held_call *call, const struct stdio *stdio);
/* If either lies on another node, writes why the job needs a pull to @ret. */
bool directory_lock_needs_home(const struct held_call *call, char ret[PULL_TEXT_MAX]);

#endif
