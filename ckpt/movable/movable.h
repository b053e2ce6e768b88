/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out why a job cannot move, without disturbing it. Each reason is one sentence for the user
 * that names the process and the descriptor or mapping. The guest calls this before a move.
 */
#ifndef MOSIX_CKPT_MOVABLE_MOVABLE_H
#define MOSIX_CKPT_MOVABLE_MOVABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#define MOVABLE_REASONS_MAX 16

struct movable {
	char *reasons[MOVABLE_REASONS_MAX];
	size_t count;
};

/* movable.c, with the checks in files.c, sessions.c and sockets.c */

/*
 * Checks every process in @cgroup, which may be running or frozen. @init is the job's pid 1 as this
 * node sees it. @stdio_inodes are the pipes whose other end the guest holds. Returns 0 if the check
 * ran, whether or not it found reasons, or a negative errno.
 */
int movable_check(struct movable *ret, pid_t init, const char *cgroup, const ino_t *stdio_inodes,
		  size_t stdio_count);
/* The same for a process that leaves its family. The caller deals with all that it shares. */
int movable_check_grafted(struct movable *ret, pid_t init, const char *cgroup);
void movable_done(struct movable *m);

/* sockets.c */

enum movable_waiting {
	MOVABLE_NOTHING,
	MOVABLE_DATAGRAM,   /* on an internet socket; criu would lose it */
	MOVABLE_CONNECTION, /* on a unix socket; criu saves it but may fail to restore it */
};

/* Reports whether an unread datagram or an unaccepted connection waits on socket @fd of @pid. */
enum movable_waiting movable_waiting(pid_t pid, int fd);

#endif
