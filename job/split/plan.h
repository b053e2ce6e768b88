/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides how each descriptor of a running process is to leave with it:
 * - A pipe becomes a stream, unless the process and its descendants alone have both ends.
 * - So does a file on standard error, so that the deputy can speak.
 * - So does a file with a shared offset, if a shell has opened it for input or standard output.
 * - Input that others read too is read on demand.
 * - The process gets a terminal of its own.
 * - The deputy holds its sockets, and whatever else it has in common with others (doc/carried.md).
 *   That includes its parent's pipes, if it has more of them than a job has streams.
 * - What nobody else has moves as in every job. Anything else keeps the process at home.
 *
 * The others need not be relatives: the process may have sent a descriptor to anybody. While one
 * may be on its way, the process takes nothing along as its own, and reads all pipes on demand.
 *
 * Its descendants may share with other processes only what it has itself.
 */
#ifndef MOSIX_JOB_SPLIT_PLAN_H
#define MOSIX_JOB_SPLIT_PLAN_H

#include <stdint.h>

#include "job/carried/carriable.h"
#include "job/container/stdio_ends.h"
#include "job/split/ties.h"

/* The fields are as in JobSpec. */
struct plan {
	enum stdio_kind stdio[3];
	bool err_to_out;
	struct planned_fd {
		uint32_t number, source;
		bool is_copy, on_demand;
		uint8_t carried_mode;
		uint64_t carried_inode;
	} fds[TIES_FDS_MAX];
	size_t fd_count;
	uint32_t file_fds[STDIO_PIPES_MAX];
	uint64_t file_inodes[STDIO_PIPES_MAX];
	uint32_t append_fds[STDIO_PIPES_MAX];
	size_t file_count, append_count;
	struct err obstacle; /* why plan_make() has failed, as in struct ties */
};

/* @family lists the processes of its job. Returns false if the process has to stay. */
bool plan_make(struct plan *ret, pid_t pid, const struct ties *t, const pid_t *family,
	       size_t count);
/* False if the ties @of_descendant keep the process with the ties @t at home. It then sets their
 * obstacle. */
bool plan_admits(const struct ties *t, struct ties *of_descendant, const pid_t *family,
		 size_t count);
/*
 * True if a process outside the @family may by now read a pipe that the plan in @spec lets the
 * deputy read ahead. This is quicker than a new plan in a large family.
 */
bool plan_is_read_by_outsider(const Mosix__JobSpec *spec, const struct ties *t, const pid_t *family,
			      size_t count);
/*
 * Call the first before ties_read(), which then skips what it has found, and the second after
 * plan_make(). They return false if the process has to stay, with the obstacle in their first
 * argument.
 */
bool plan_find_carried(struct carriable *ret, const struct tree *t, const Mosix__JobSpec *root);
bool plan_add_carried(struct plan *p, const struct carriable *c);
/* Returns a hash of the plan and of the descriptors that it names, but for the carried ones. */
uint64_t plan_digest(const struct plan *p, const struct ties *t);

#endif
