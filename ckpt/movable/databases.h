/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the SQLite databases that a job has open. SQLite remembers the device and inode numbers of
 * such a file. If they change, it refuses to write, or its connections in one process no longer
 * know of each other and lose committed rows. So the process must not run under other numbers.
 *
 * A journal, a write-ahead log and its index are open only while their database is.
 *
 * These functions may wait for a file server. Call them after file_reader_become(), in a process
 * whose time is limited.
 */
#ifndef MOSIX_CKPT_MOVABLE_DATABASES_H
#define MOSIX_CKPT_MOVABLE_DATABASES_H

#include <stdbool.h>
#include <sys/types.h>

#include "ckpt/movable/numbered_file.h"
#include "ckpt/process/snapshot.h"
#include "common/err.h"

/* Home knows by these words that a restore may succeed on another node. */
#define DATABASE_MISMATCH "SQLite would lose data under other device or inode numbers"

/* Calls @fn for each descriptor of a database in @s. May also return a negative errno. */
int databases_each(struct snapshot *s, numbered_file_fn *fn, void *arg);
/*
 * Returns 0; -EBUSY with a sentence that names the first database; or another negative errno.
 * Skips those that @is_safe accepts, unless that is NULL.
 */
int databases_check(struct snapshot *s, numbered_file_test *is_safe, const void *arg,
		    struct err *e);
/*
 * True if descriptor @fd of thread @tid is a database or the index of a write-ahead log. SQLite
 * locks these files, so its mappings of them work on any node.
 */
bool databases_is_shared_file(pid_t tid, int fd);

#endif
