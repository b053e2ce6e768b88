/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job at home the "later mounts": those of home that its container was not built with,
 * because home mounted them afterwards, or because an automounter provides them. Away from home
 * /mfs crosses home's mount points, but ignores their flags. There a later mount is a bind of such
 * a point onto itself, with the flags of home's rule (mount_rules.h).
 * In place of one of the kernel's file systems, such as proc, a job at home gets a cover: an empty
 * directory, or a file that nobody can open.
 *
 * On every node, a job also gets each mount of that node below which it would otherwise look, as in
 * /sys or in home's /dev/shm. In the node's same_trees it gets a cover instead.
 *
 * A later mount is marked as shared, which tells it from the container's mounts, as those are
 * private. It has no peers. Only an automounter is a slave of home's, so that the kernel passes on
 * what it mounts. In a move, a later mount counts as a part of the container's mount above it
 * (ckpt/preload/hide_mounts.h).
 */
#ifndef MOSIX_CKPT_FILES_LATER_MOUNTS_H
#define MOSIX_CKPT_FILES_LATER_MOUNTS_H

#include <stdint.h>
#include <sys/types.h>

#include "ckpt/files/mount_rules.h"
#include "common/rights/file_user.h"
#include "common/system/mountinfo.h"

enum later_mounts_difference {
	LATER_MOUNTS_MISSING = 1, /* the job lacks a mount of home, or has it with other flags */
	LATER_MOUNTS_STALE = 2,   /* it has a later mount that home has unmounted */
	LATER_MOUNTS_UNBOUND = 4, /* away from home, it lacks a bind */
};

/* True if @point is one of the directories that Linux keeps empty for a mount, or lies in one. */
bool later_mounts_hides_nothing(const char *point);

/* Makes the table look as if the job had only the kernel's /proc. Returns false if it has. */
bool later_mounts_skip_served_proc(struct mount_table *job);
/* Returns the flags of enum later_mounts_difference, for such a table. */
unsigned int later_mounts_compare(const struct mount_table *home, const struct mount_table *job);
/* The same for a job on another @node. Its home has the @rules, which may be NULL. */
unsigned int later_mounts_compare_away(const Mosix__MountRules *rules,
				       const struct mount_table *node,
				       const struct mount_table *job);

struct later_mounts_job {
	int home_ns, ns; /* descriptors of the mount namespaces of mosixd and of the job */
	struct file_user user;
	bool in_restore;    /* the mounts must follow no symbolic links yet (symlinks.h) */
	bool has_files;     /* its program may use files already, so it gets no new bind */
	uint32_t away_from; /* the number of its home; 0 if it is there */
};

/*
 * Starts a child that adds the missing mounts which the user can reach, and removes the stale ones
 * which the job does not use. The child logs its failures, and gives up after ten seconds. Returns
 * a pidfd or a negative errno.
 */
int later_mounts_start_update(const struct later_mounts_job *job);
/* The same, but waits for the child, for that time at most. Returns 0 or a negative errno. */
int later_mounts_update(const struct later_mounts_job *job);

/*
 * Opens the job's mount namespace while criu waits at "post-setup-namespaces", when no process is
 * in it. Returns the descriptor or a negative errno.
 */
int later_mounts_open_restored(pid_t init);

/* Returns the id of the container's mount that holds the job's mount @id, or is that mount. */
uint64_t later_mounts_holder(const struct mount_table *job, uint64_t id);
/*
 * Returns a later mount on which an inotify instance watches a file, or NULL. @fdinfo is the
 * instance's text in /proc.
 */
const struct mountinfo *later_mounts_watched(const struct mount_table *job, const char *fdinfo);

#endif
