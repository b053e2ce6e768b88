/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads free space and quotas; see disk_room.h. */
#include "mfsfuse/server/delegation/disk_room.h"

#include <stdint.h>
#include <sys/ioctl.h>
#include <sys/quota.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/fs.h>
#include <linux/magic.h>

#define FREE_KIB_MIN (256u << 10)

static bool is_far_below(uint64_t used, uint64_t margin, uint64_t soft, uint64_t hard)
{
	return (!soft || used + margin <= soft) && (!hard || used + margin <= hard);
}

static bool has_quota_room(int fd, int type, uint32_t id)
{
	struct dqblk q;

	if (syscall(SYS_quotactl_fd, fd, QCMD((unsigned int)Q_GETQUOTA, (unsigned int)type), id,
		    &q) < 0)
		return true; /* there is no such quota */
	return is_far_below(q.dqb_curspace >> 10, FREE_KIB_MIN, q.dqb_bsoftlimit,
			    q.dqb_bhardlimit) &&
	       is_far_below(q.dqb_curinodes, 0, q.dqb_isoftlimit, q.dqb_ihardlimit);
}

/* Their numbers lag behind the writes, so any of them counts as near its limit. */
static bool has_quota_groups(int fd)
{
	struct btrfs_ioctl_search_args search;
	struct statfs f;

	if (fstatfs(fd, &f) < 0 || f.f_type != BTRFS_SUPER_MAGIC)
		return false;
	search.key = (struct btrfs_ioctl_search_key){.tree_id = BTRFS_QUOTA_TREE_OBJECTID,
						     .nr_items = 1};
	return ioctl(fd, BTRFS_IOC_TREE_SEARCH, &search) == 0;
}

/* statvfs() covers the quota of a project. */
bool disk_has_room(int fd)
{
	struct statvfs v;
	struct stat st;

	return fstatvfs(fd, &v) == 0 && (uint64_t)v.f_bavail * v.f_frsize >> 10 >= FREE_KIB_MIN &&
	       fstat(fd, &st) == 0 && has_quota_room(fd, USRQUOTA, st.st_uid) &&
	       has_quota_room(fd, GRPQUOTA, st.st_gid) && !has_quota_groups(fd);
}
