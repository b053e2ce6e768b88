/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gets at the descriptors of a job's deputy, at home. The deputy is a process of the user, and may
 * have executed a privileged program. So each function needs the user's own right to look at it.
 */
#ifndef MOSIX_JOB_GUEST_CARRIED_DEPUTY_FDS_H
#define MOSIX_JOB_GUEST_CARRIED_DEPUTY_FDS_H

#include "job/container/stdio_ends.h"
#include "job/guest/job_copy.h"

/* Call it as soon as home names the deputy, whose PID may later become another process's. */
void deputy_fds_note(const struct job_copy *c, pid_t deputy);
/* Returns 0 if there is no deputy on this node. */
pid_t deputy_fds_pid(void);

struct deputy_pipe {
	int place; /* O_PATH */
	int fd;
	char key[STDIO_KEY_MAX];
};

/* Opens the descriptor @number anew if it is an anonymous pipe. Otherwise ret->fd is negative. */
void deputy_fds_open_pipe(uint32_t number, int access, struct deputy_pipe *ret);
void deputy_pipe_done(struct deputy_pipe *p);

/* Returns a duplicate of the descriptor @number, or a negative errno. */
int deputy_fds_copy(int number);
/*
 * The same if it has this @type: a regular file, or a named pipe that it only writes. @ret gets the
 * result of lent_file_stat().
 */
int deputy_fds_copy_file(int number, mode_t type, struct statx *ret);
/* Moves the offset of such a file to its end. Returns 0 or a negative errno. */
int deputy_fds_seek_end(int number);

#endif
