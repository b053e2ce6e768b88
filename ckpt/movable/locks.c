/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Judges locks by their kind, their file and its server; see locks.h. */
#include "ckpt/movable/locks.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/kcmp.h>
#include <linux/magic.h>

#include "ckpt/files/shared_files.h"
#include "ckpt/locks/descriptor_locks.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"

/* A job has a mount of mosix-mfs always away from home, and sometimes at home. */
static bool uses_mfs(const struct movable_job *job)
{
	for (size_t i = 0; i < job->mount_count; i++)
		if (strncmp(job->mounts[i].key, "mfs/", strlen("mfs/")) == 0)
			return true;
	return !job->is_at_home;
}

struct remote_locks locks_begin(const struct look *l)
{
	/* A veto of a split does not know the mounts, and leaves those locks to the move. */
	if (l->verdict == VETOES)
		return (struct remote_locks){.mfs_has_none = l->job->purpose == PURPOSE_SPLIT};
	return (struct remote_locks){.mfs_has_none = !uses_mfs(l->job)};
}

/* True if other nodes reach the file through this node's mosix-mfsd. */
static bool is_served_here(const struct look *l, const char *name)
{
	return l->job->is_at_home && look_is_of_home(l, name) && !path_is_within(name, "/proc");
}

/* A process's POSIX locks are listed for each description, but can only be handed over as one. */
static bool is_open_twice(struct snapshot *s, const struct holding *own, const struct statx *file)
{
	struct statx st;

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (holding_stat(h, &st) && st.stx_ino == file->stx_ino &&
		    file_dev(&st) == file_dev(file) &&
		    syscall(SYS_kcmp, own->pid, h->pid, KCMP_FILE, own->number, h->number) > 0)
			return true;
	return false;
}

/* Returns why the write locks cannot move without being free for a moment, or NULL. */
static const char *find_flaw(struct look *l, struct holding *h,
			     const struct descriptor_locks *locks)
{
	struct statx st;

	if (locks->incomplete)
		return "whose locks cannot all be listed";
	if (locks->exclusive & LOCK_KIND_LEASE)
		return "with a lease";
	if (!holding_stat_now(h, &st) || !S_ISREG(st.stx_mode) || !st.stx_nlink ||
	    (!locks->remote && !is_served_here(l, look_name(h))))
		return "which is no regular file that all nodes share";
	if (descriptor_locks_need_pledge(locks) && st.stx_uid != l->job->uid)
		return "which has a POSIX lock and belongs to another user";
	if (locks->held & (locks->held - 1))
		return "with several kinds of lock";
	if (locks->held & LOCK_KIND_POSIX && is_open_twice(l->snapshot, h, &st))
		return "which it has open twice";
	if (locks->remote ? !remote_locks_can_offer(h->pid, h->number)
			  : stat(MFS_LOCKS_SOCK, &(struct stat){0}) < 0)
		return "whose file server does not answer";
	return NULL;
}

static void check_write_locks(struct look *l, struct remote_locks *remote, struct holding *h,
			      const char *info)
{
	struct descriptor_locks locks;
	const bool writes = descriptor_locks_get(remote, h->pid, h->number, info, &locks);
	const char *flaw;

	l->result->has_locks |= writes || locks.held || strstr(info, "\nlock:");
	if (!writes)
		return;
	l->result->offers_lock = true;
	l->result->pledges_lock |= descriptor_locks_need_pledge(&locks);
	flaw = find_flaw(l, h, &locks);
	if (flaw)
		look_report(l, RESOURCE_WRITE_LOCK, h, flaw);
}

static bool has_any_lock(struct remote_locks *remote, const struct holding *h, const char *info)
{
	struct descriptor_locks locks = {0};

	remote_locks_get(remote, h->pid, h->number, &locks);
	return locks.held || locks.incomplete || strstr(info, "\nlock:");
}

void locks_check(struct look *l, struct remote_locks *remote, struct holding *h, const char *info)
{
	struct statx st;

	if (look_wants(l, RESOURCE_WRITE_LOCK))
		check_write_locks(l, remote, h, info);
	if (look_wants(l, RESOURCE_WRITE_LEASE) && descriptor_locks_has_write_lease(info))
		look_report(l, RESOURCE_WRITE_LEASE, h, NULL);
	if (look_wants(l, RESOURCE_DIRECTORY_LOCK) && strstr(info, " FLOCK ") &&
	    holding_stat_now(h, &st) && S_ISDIR(st.stx_mode) && is_served_here(l, look_name(h)))
		look_report(l, RESOURCE_DIRECTORY_LOCK, h, NULL);
	if (look_wants(l, RESOURCE_ANY_LOCK) && has_any_lock(remote, h, info))
		look_report(l, RESOURCE_ANY_LOCK, h, NULL);
}

static bool has_lock_of_one_node(struct holding *h)
{
	const char *info = holding_info(h);
	struct statfs fs;
	struct statx st;

	if (!info || !strstr(info, "\nlock:") || !holding_stat(h, &st) || S_ISREG(st.stx_mode))
		return false;
	/* Only a file server can fail to answer. */
	return statfs(holding_link(h).s, &fs) < 0 || fs.f_type == FUSE_SUPER_MAGIC;
}

int locks_check_restored(struct snapshot *job, struct err *e)
{
	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (has_lock_of_one_node(h))
			return err_because(e, -EBUSY, CAUSE_NEEDS_HOME,
					   "the job holds a lock on %.200s, " SHARED_ONLY_AT_HOME,
					   look_name(h));
	return snapshot_error(job);
}
