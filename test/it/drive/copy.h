/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * One copy of a job in a small container, like the one that mosix-guest builds. Part of ckpt-drive,
 * the test driver of the migration engine.
 */
#ifndef MOSIX_TEST_IT_DRIVE_COPY_H
#define MOSIX_TEST_IT_DRIVE_COPY_H

#include <stdbool.h>
#include <sys/types.h>

#include "ckpt/engine/engine.h"

#define COPY_MOUNTS 32

struct copy {
	int number;
	char dir[64]; /* holds the sources of the copy's mounts */
	char root[96];
	char cgroup[256];
	struct engine_mount mounts[COPY_MOUNTS];
	char sources[COPY_MOUNTS][128];
	char keys[COPY_MOUNTS][16];
	char points[COPY_MOUNTS][96];
	size_t mount_count;
	pid_t init;       /* 0 = none */
	int out;          /* read end of the job's standard output */
	char out_key[32]; /* "pipe:[INODE]" */
};

/* Creates the mounts of copy number @n, and its cgroup below @base. Exits on failure. */
void copy_prepare(struct copy *c, const char *base, int n);
/* Starts @argv in the container, as a child of the container's init. */
void copy_start(struct copy *c, char **argv);
/* Runs the container's init. @argv is DESCRIPTOR PROGRAM [ARG...]. */
int copy_init_main(char **argv);
/* Creates the pipe for the job's standard output, and returns its write end. */
int copy_new_pipe(struct copy *c);
/* Removes what copy_prepare() made; the processes must have ended. */
void copy_remove(struct copy *c);
/* Returns the number of processes in the copy's cgroup. */
int copy_processes(const struct copy *c);

__attribute__((noreturn, format(printf, 1, 2))) void die(const char *fmt, ...);

#endif
