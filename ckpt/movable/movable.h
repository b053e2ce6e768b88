/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What cannot move, found before anything is disturbed, and said in one sentence each that
 * names the process and the descriptor or mapping.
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

/* Looks at every process in the cgroup @cgroup, which may run or be frozen. @init: the job's
 * pid 1 (as this node sees it). @stdio_inodes: inodes of the pipes whose other end the guest
 * holds. 0 when the look worked (even with reasons), or a negative errno. */
int movable_check(struct movable *ret, pid_t init, const char *cgroup, const ino_t *stdio_inodes,
		  size_t stdio_count);
void movable_done(struct movable *m);

enum movable_waiting {
	MOVABLE_NOTHING,
	MOVABLE_DATAGRAM,   /* at an internet socket: criu would lose it */
	MOVABLE_CONNECTION, /* at a unix socket: criu saves it, and cannot always restore it */
};

/* Looks whether a socket, descriptor @fd of the process, has something that the job has not taken.
 */
enum movable_waiting movable_waiting(pid_t pid, int fd);

#endif
