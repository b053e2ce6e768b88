/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Verifies that a restored job uses the same files as the original did. criu reopens files by name,
 * and by then a name may belong to another file. So the source's worker records the file in each
 * place of every process (file_places.h), and the destination's worker compares them before the
 * vote. The restore of a checkpoint makes the same comparison. The record also tells criu's library
 * which files the job holds, in case its user can no longer open them (ckpt/preload/user_paths.h).
 *
 * A file is identified by its mount in the job, its device and its inode number, in a form that is
 * the same at home and through /mfs (common/files/identity.h). The number cannot be reused during a
 * move, since the source still has the file open. Only files of the home node are recorded: all
 * others are recreated at each node, or belong to that node.
 */
#ifndef MOSIX_CKPT_FILES_OPEN_FILES_H
#define MOSIX_CKPT_FILES_OPEN_FILES_H

#include <stddef.h>
#include <sys/types.h>

#include "ckpt/criu/briefing.h"
#include "ckpt/criu/ghost_files.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/worker.pb-c.h"
#include "common/err.h"

struct open_files_job {
	pid_t init;
	const char *cgroup;
	Worker__Mount **mounts;
	size_t mount_count;
	const char *root; /* the job's "/" if it has no processes yet, or NULL */
	bool checkpoint;  /* it comes from a checkpoint */
	struct briefing *briefing;
	/* If the checkpoint keeps files: see kept_outcome_is_approved(). */
	bool (*is_approved)(const void *arg, const char *name, uint64_t inode);
	const void *arg;
};

/*
 * Records the files of all processes in @extra and in the briefing. Returns 0 or a negative errno.
 */
int open_files_record(const struct open_files_job *job, struct snapshot *s, Worker__Extra *extra);
/* Replaces criu's complaint in @e about the name of @inode by one that names file and process. */
void open_files_explain(const char *cgroup, uint32_t inode, struct err *e);
/* Enters the recorded files into the briefing for a restore. Returns 0 or a negative errno. */
int open_files_brief(const struct open_files_job *job, const Worker__Extra *extra);
/*
 * Returns -ESTALE, with a message that names the file, if a process holds a file other than the
 * one recorded in @extra. @ghosts are the deleted files that criu has recreated.
 */
int open_files_compare(const struct open_files_job *job, const Worker__Extra *extra,
		       const struct ghost_files *ghosts, struct err *e);

/* A file as the source has recorded it. */
struct recorded_file {
	uint64_t inode;
	uint32_t mount;
	uint16_t mark;
	bool is_writable; /* or held with O_PATH */
};

/* Returns the file that process @pid had as its descriptor @fd, or zeroes. */
struct recorded_file open_files_find(const Worker__Extra *extra, pid_t pid, uint32_t fd);
/* True if the process had @file open for writing, or with O_PATH, as its descriptor @fd. */
bool open_files_is_writer(const Worker__OpenFiles *f, uint32_t fd, struct recorded_file file);
/* Keeps open_files_compare() from looking at descriptor @fd. */
void open_files_forget(Worker__OpenFiles *f, uint64_t place);

/*
 * True if open_files_record() covers the path @name in the job: it is on a mount of the home node.
 */
bool open_files_covers(const struct open_files_job *job, const char *name);

#endif
