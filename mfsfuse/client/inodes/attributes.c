/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements attributes.h. */
#include "mfsfuse/client/inodes/attributes.h"

#include <sys/stat.h>

#include "common/files/identity.h"
#include "common/mfs/disk_marks.h"
#include "mfsfuse/client/base/saved_state.h"

/*
 * The upper 16 bits tell nodes and devices apart: see common/files/identity.h. On the sealed mount
 * they also make up for its other device number, so that file_mark() is the same on both mounts.
 */
uint64_t attr_ino(const struct peer *p, const struct mfs_attr *dir, uint64_t ino)
{
	uint32_t device = dir->flags >> MFS_ATTR_DEVICE_SHIFT;
	const uint32_t node = p->number ^ (peer_is_sealed(p) ? state_head()->sealed_mark : 0);

	return ino ^ (uint64_t)((node ^ file_device_mark(device)) & 0xffff) << FILE_MARK_SHIFT;
}

void attr_mark(const struct peer *p, struct mfs_attr *a)
{
	const uint32_t device = a->flags >> MFS_ATTR_DEVICE_SHIFT;
	const uint16_t mark =
		(uint16_t)(a->ino >> FILE_MARK_SHIFT ^ p->number ^ file_device_mark(device));

	a->ino = attr_ino(p, a, a->ino);
	if (p->view && !peer_is_sealed(p))
		a->block = BLOCK_FOREIGN;
	else if (a->flags & MFS_ATTR_CUT_DEVICE)
		a->block = BLOCK_UNKNOWN;
	else
		a->block = disk_marks_publish(
			p->number, file_kernel_dev(makedev(device >> 12, device & 0xfff)), mark);
}

void attr_get(const struct peer *p, struct unpacker *in, struct mfs_attr *ret)
{
	mfs_get_attr(in, ret);
	attr_mark(p, ret);
}

void attr_to_stat(const struct mfs_attr *a, struct stat *st)
{
	*st = (struct stat){
		.st_ino = a->ino,
		.st_mode = a->mode,
		.st_nlink = a->nlink,
		.st_uid = a->uid,
		.st_gid = a->gid,
		.st_rdev = a->rdev,
		.st_size = (off_t)a->size,
		.st_blocks = (blkcnt_t)a->blocks,
		.st_blksize = a->block ? a->block : BLOCK_USUAL,
		.st_atim = {.tv_sec = a->atime, .tv_nsec = a->atime_ns},
		.st_mtim = {.tv_sec = a->mtime, .tv_nsec = a->mtime_ns},
		.st_ctim = {.tv_sec = a->ctime, .tv_nsec = a->ctime_ns},
	};
}
