/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An open file whose device and inode numbers a process remembers; see doc/files.md. */
#ifndef MOSIX_CKPT_MOVABLE_NUMBERED_FILE_H
#define MOSIX_CKPT_MOVABLE_NUMBERED_FILE_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Each refusal names the way out. */
#define RENUMBER_OPTION "mosix-run --renumber-files"
#define RENUMBER_ADVICE RENUMBER_OPTION " takes that risk"

struct numbered_file {
	pid_t pid, inner_pid; /* as this node and as the job see the process */
	int fd;
	dev_t dev;
	uint64_t inode;
	uint32_t block; /* its block size, which may stand for the disk in /mfs */
	bool is_deleted;
	bool is_empty; /* of a database: so it is not certain that SQLite has opened it */
	char name[PATH_MAX];
};

/* A result other than 0 ends the walk, which returns it. */
typedef int numbered_file_fn(void *arg, const struct numbered_file *file);
typedef bool numbered_file_test(const void *arg, const struct numbered_file *file);

#endif
