/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds files that a job shares with outside processes in a way that a move would break:
 *
 * - criu restores a deleted file as a copy. The copy is as good as the file only while nobody else
 *   has the file open, or nobody can write to it.
 * - Processes on one node share the pages of a mapped file. Between nodes /mfs exchanges these
 *   pages only when programs take and release locks of the file.
 * - A named pipe joins only the processes of one node.
 */
#ifndef MOSIX_CKPT_FILES_SHARED_FILES_H
#define MOSIX_CKPT_FILES_SHARED_FILES_H

#include <sys/types.h>

#include "ckpt/process/snapshot.h"
#include "common/err.h"
#include "common/system/proc_files.h"

/* Ends each message with CAUSE_NEEDS_HOME. */
#define SHARED_ONLY_AT_HOME "which works only at its home"

enum shared_use {
	SHARED_DELETED = 1,
	SHARED_MAPPED = 2,
	SHARED_PIPE = 4,
	SHARED_READ_MAPPING = 8, /* only the other process can write */
	SHARED_ANY_WRITER = 16,  /* for a read mapping, every writer counts, even with a lock */
	SHARED_ELSEWHERE = 32,   /* for mappings, look at other nodes instead of this one */
};

/*
 * Looks for files of the given @kinds. Returns 0 if the job has none; -EBUSY, with a message that
 * names the first one; or another negative errno. Call it after file_reader_become().
 */
int shared_files_check(pid_t init, struct snapshot *job, unsigned int kinds, struct err *e);
/*
 * At home, mosix-mfsd calls other jobs home before it lets a program map their file, but lets criu
 * pass. So this maps each such file of a restored job once more. Returns as shared_files_check().
 */
int shared_files_claim(struct snapshot *job, struct err *e);
/* True if the job has a named pipe open. */
bool shared_files_has_named_pipe(struct snapshot *job);
/*
 * True if the job may expect others at a named pipe, because it does not hold both ends apart.
 * Its name goes to @ret.
 */
bool shared_files_expects_at_pipe(struct snapshot *job, struct err *ret);
/* As proc_file_describe(), for a descriptor or a shared mapping. */
bool shared_files_describe(struct holding *h, struct proc_file *ret);
/* True for a mapped file that no other job will open by its name. */
bool shared_files_is_private(const char *name);
/* False for the system's files, which users' programs do not write. Never blocks. */
bool shared_files_may_change(const char *name);
/* Makes an ioctl of common/mfs/ioctl.h. Returns 0, or -ENOTTY if it gets no answer. */
int shared_files_ask(const struct proc_file *file, unsigned long request, void *arg);
/* True if another node may have @file open for writing. Call it after file_reader_become(). */
bool shared_files_has_remote_writer(const struct proc_file *file);
/* The same, but only if that is certain, and no lock on the file keeps mappings up to date. */
bool shared_files_has_unlocked_writer(const struct proc_file *file);

#endif
