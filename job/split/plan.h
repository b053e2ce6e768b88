/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides how each descriptor of a running process is to leave with it:
 *
 *	a pipe of which it does not alone have both ends     a stream; on demand if others read it
 *too a file on standard error                             a stream, so that the deputy can speak a
 *file in which others write at the same offset      a stream a file that a shell has others read at
 *that offset   a stream on demand the terminal                                         one of its
 *own any other file, and what nobody else has             moves as in every job
 */
#ifndef MOSIX_JOB_SPLIT_PLAN_H
#define MOSIX_JOB_SPLIT_PLAN_H

#include <stdbool.h>
#include <stdint.h>

#include "job/container/stdio_ends.h"
#include "job/split/ties.h"

/* The fields are as in JobSpec. */
struct plan {
	enum stdio_kind stdio[3];
	bool err_to_out;
	struct planned_fd {
		uint32_t number, source;
		bool is_copy, on_demand, unused;
	} fds[TIES_FDS_MAX];
	size_t fd_count;
	uint32_t file_fds[STDIO_PIPES_MAX];
	size_t file_count;
};

/* @family lists the processes of its job. Returns false if the process has to stay. */
bool plan_make(struct plan *ret, pid_t pid, const struct ties *t, const pid_t *family,
	       size_t count);

#endif
