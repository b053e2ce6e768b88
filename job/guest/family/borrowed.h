/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The first copy of a job that a split makes only *borrows* its process, which goes on running in
 * the root. The copy consists of that process, its descendants and a new init and placeholder,
 * together in a cgroup of the root. Its guest moves it as any other, but kills only the init, and
 * leaves the process frozen after a commit. splitter.h does the rest.
 */
#ifndef MOSIX_JOB_GUEST_FAMILY_BORROWED_H
#define MOSIX_JOB_GUEST_FAMILY_BORROWED_H

#include "ckpt/worker.pb-c.h"
#include "common/err.h"
#include "common/files/lent_file.h"
#include "job/container/stdio_ends.h"
#include "job/guest/job_copy.h"
#include "job/guest/streams.h"

static inline bool job_copy_is_borrowed(const struct job_copy *c)
{
	return c->spec && c->spec->split && c->gen == 1 && job_copy_is_at_home(c);
}

/* Call it when init has started. Returns 0, or a negative errno with @e set. */
int borrowed_begin(const struct job_copy *c, struct stdio *stdio, struct err *e);
/* True if the frozen process is as its plan expects. Call it in an inspector. */
bool borrowed_is_as_planned(const struct job_copy *c);
/* Names the frozen descendants to the future deputy. Returns 0 or a negative errno. */
int borrowed_tell_descendants(const struct job_copy *c, struct streams *s);
/* True if a signal waits for the process. After a dump, both it and the deputy would take that. */
bool borrowed_has_signal(const struct job_copy *c);
/* At the destination of such a copy, returns what to change in its images; otherwise NULL. */
Worker__Graft *borrowed_graft(const struct job_copy *c);

/* Returns true if @pid still names the process that a Split describes by its @start time. */
bool borrowed_is_same_process(pid_t pid, uint64_t start);
/* Creates INIT_SPLIT_DIR for process @pid in the container of @c. Returns 0 or -errno. */
int borrowed_make_dir(const struct job_copy *c, uint32_t pid, struct err *e);
void borrowed_remove_dir(const struct job_copy *c, uint32_t pid);
/* Lists the files that the process has been lent as a part of its parent job. Returns their count.
 */
size_t borrowed_list_lent(const struct job_copy *c, const struct lent_file **ret);

#endif
