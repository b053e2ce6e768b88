/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds and sends the answers of entries.h. */
#include "mfsfuse/client/cache/entries.h"

#include <errno.h>
#include <sys/stat.h>

#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/kernel_size.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/denied_names.h"

double entry_limit_seconds(const struct inode *i, double seconds)
{
	return i->has_loose_acl ? 0.0 : seconds;
}

struct fuse_entry_param entry_of(struct inode *i, const struct mfs_attr *a, double entry_seconds,
				 double attr_seconds)
{
	const bool ask = denied_any(i);
	struct fuse_entry_param e = {
		.ino = i->id,
		.generation = 1,
		.entry_timeout = ask ? 0.0 : entry_seconds,
		.attr_timeout = ask ? 0.0 : entry_limit_seconds(i, attr_seconds),
	};

	attr_to_stat(a, &e.attr);
	kernel_size_lower(i, a->size);
	/* The kernel reads a cached link for anybody, so only its lookup can refuse a user. */
	if (S_ISLNK(a->mode) && !deleg_may_reach(i))
		e.entry_timeout = 0.0;
	if (a->flags & MFS_ATTR_FIXED)
		e.entry_timeout = e.attr_timeout = FIXED_SECONDS;
	return e;
}

void reply_entry_cached(fuse_req_t req, struct inode *i, const struct mfs_attr *a,
			double entry_seconds, double attr_seconds)
{
	const struct fuse_entry_param e = entry_of(i, a, entry_seconds, attr_seconds);

	if (fuse_reply_entry(req, &e) == -ENOENT)
		inode_forget(i->id, 1); /* the kernel did not take the reference */
}

void reply_absent(fuse_req_t req, double seconds)
{
	if (seconds > 0)
		fuse_reply_entry(req, &(struct fuse_entry_param){.entry_timeout = seconds});
	else
		fuse_reply_err(req, ENOENT);
}

void reply_entry(fuse_req_t req, struct inode *i, const struct mfs_attr *a)
{
	reply_entry_cached(req, i, a, 0.0, 0.0);
}
