/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds files that a job has open through several open file descriptions. A write lock on such a
 * file could not come home (mfsfuse/server/locks/loans.h).
 */
#ifndef MOSIX_CKPT_STATE_OPEN_TWICE_H
#define MOSIX_CKPT_STATE_OPEN_TWICE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* Set the job's processes and zero the rest. The first question lists their descriptors. */
struct open_twice {
	const pid_t *pids;
	int pid_count;
	struct open_descriptor *list;
	size_t count, size;
};

/* True if the job has another description of the file behind descriptor @fd of process @pid. */
bool open_twice_is(struct open_twice *t, pid_t pid, int fd);
void open_twice_done(struct open_twice *t);

#endif
