/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out what stands in the way of a job's move, checkpoint or parking, or of a process's split,
 * without disturbing the job. resources.h says what counts for which purpose. Each reason is a text
 * for the user.
 *
 * A search may wait for a file server. Run it after file_reader_become(), in a process whose time
 * is limited.
 */
#ifndef MOSIX_CKPT_MOVABLE_MOVABLE_H
#define MOSIX_CKPT_MOVABLE_MOVABLE_H

#include "ckpt/movable/job_mount.h"
#include "ckpt/movable/resources.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/sockets/listening.h"
#include "common/err.h"

#define MOVABLE_REASONS_MAX 16

/* A search needs these facts besides /proc. The veto of a split reads only the first four. */
struct movable_job {
	enum purpose purpose;
	bool may_renumber;  /* its user accepts other device and inode numbers */
	bool keeps_numbers; /* those of home's files stay the same */
	dev_t terminal;     /* the device that may leave in a split, or 0 */

	pid_t init; /* its pid 1, as this node sees it */
	const char *cgroup;
	uid_t uid;
	const struct engine_mount *mounts;
	size_t mount_count;
	const ino_t *stdio; /* the pipes whose other end the guest holds */
	size_t stdio_count;
	/* In a split, pipes replace these files of that process; they may be lent ones. */
	pid_t split_pid;
	const uint32_t *file_fds;
	size_t file_count;
	uint64_t parked_bytes_max; /* the most memory for which it may wait while parked */
	bool is_at_home, is_frozen, has_network;
	bool is_in_family, is_automatic_child;
	bool has_home_ipc;
};

struct movable {
	char *reasons[MOVABLE_REASONS_MAX];
	size_t count;
	enum resource first; /* the kind of the first reason */

	/* A search for DISCOURAGES also learns these, even if they are no reason here. */
	struct listening listening;
	struct err pipe; /* the name of one at which the job expects others at home, or empty */
	bool has_updated_file;   /* whose numbers would change */
	bool has_job_control;    /* a process would lose it, on a terminal that the job has made */
	bool shares_with_family; /* see home_ties.h */

	/* A search for DELAYS learns these. */
	bool is_walking;   /* through a directory tree */
	bool has_locks;    /* of any kind */
	bool offers_lock;  /* it holds a write lock, which it may be about to release */
	bool pledges_lock; /* one of them is a POSIX lock that leaves home */
	uint64_t faults;   /* how often its processes have waited for a page */
};

/*
 * Looks in @s for the resources that have this @verdict. Returns 0 if the search ran, whether or
 * not it found reasons, or a negative errno. After 0 the caller calls movable_done().
 */
int movable_find(struct movable *ret, const struct movable_job *job, struct snapshot *s,
		 enum resource_verdict verdict);
/* Finds what REFUSES a move of the job in @cgroup, which no guest holds. Ignores file numbers. */
int movable_check(struct movable *ret, pid_t init, const char *cgroup, const ino_t *stdio_inodes,
		  size_t stdio_count);
void movable_done(struct movable *m);

#endif
