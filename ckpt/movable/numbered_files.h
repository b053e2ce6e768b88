/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the open files that a process may know by their device and inode numbers; see "Where the
 * numbers change" in doc/files.md. Both kinds are regular files that have a name:
 *
 * - A *locked* file, of which the process has locked a part. The close() of any descriptor ends all
 *   its POSIX locks on that file, so such programs keep a table by these numbers. Under other
 *   numbers they drop their own locks, and lose data.
 * - An *updated* file, which is open for reading and writing above descriptor 2.
 *
 * A file that the process has mapped for writing is shared memory to it, and counts as neither.
 *
 * These functions may wait for a file server. Call them after file_reader_become(), in a process
 * whose time is limited.
 */
#ifndef MOSIX_CKPT_MOVABLE_NUMBERED_FILES_H
#define MOSIX_CKPT_MOVABLE_NUMBERED_FILES_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/process/snapshot.h"

/* Each refusal names the way out. */
#define RENUMBER_OPTION "mosix-run --renumber-files"
#define RENUMBER_ADVICE RENUMBER_OPTION " takes that risk"
#define LOCKED_MISMATCH "a database would lose data under other device or inode numbers"

enum numbered_kind { NUMBERED_LOCKED = 1, NUMBERED_UPDATED = 2 };

struct numbered_file {
	struct holding *holding;
	enum numbered_kind kind;
	pid_t inner_pid; /* as the job sees the process */
	dev_t dev;
	uint64_t inode;
	uint32_t block; /* its block size, which may stand for the disk in /mfs */
	const char *name;
};

/* A result other than 0 ends the walk, which returns it. */
typedef int numbered_file_fn(void *arg, const struct numbered_file *file);

/*
 * Calls @fn for each descriptor in @s that is of one of these @kinds, and takes one that is of both
 * as locked. May also return a negative errno.
 */
int numbered_files_each(struct snapshot *s, unsigned int kinds, numbered_file_fn *fn, void *arg);

#endif
