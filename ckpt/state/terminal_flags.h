/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * criu sets O_NONBLOCK on both ends of each terminal that a job has made, in order to read them,
 * and leaves it so. A job that goes on after the dump, as after a checkpoint, would get EAGAIN.
 */
#ifndef MOSIX_CKPT_STATE_TERMINAL_FLAGS_H
#define MOSIX_CKPT_STATE_TERMINAL_FLAGS_H

#include "ckpt/process/snapshot.h"

/* The caller frees @list. */
struct terminal_flags {
	struct blocking_end {
		pid_t pid;
		int fd;
	} *list;
	size_t count, room;
};

/* Notes the ends that block, in a frozen job. Returns 0 or a negative errno. */
int terminal_flags_note(struct terminal_flags *t, struct snapshot *job);
/* Makes them block again. The job must not have run meanwhile. */
void terminal_flags_put_back(const struct terminal_flags *t);

#endif
