/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds duplicates, and checks their blocks; see duplicates.h. */
#include "mfsfuse/client/ops/duplicates.h"

#include <errno.h>
#include <sys/param.h>
#include <linux/magic.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/system_trees.h"
#include "common/system/mount_attributes.h"
#include "mfsfuse/wire/block_hash.h"

#define ZFS_MAGIC 0x2fc12fc1

/* statfs() would ask a file server, which may be this very process. */
static bool is_local_mount(uint64_t unique_id)
{
	struct mnt_id_req request = {
		.size = MNT_ID_REQ_SIZE_VER0, .mnt_id = unique_id, .param = STATMOUNT_SB_BASIC};
	struct statmount found = {0};

	if (syscall(SYS_statmount, &request, &found, sizeof(found), 0) < 0)
		return false;
	switch (found.sb_magic) {
	case BTRFS_SUPER_MAGIC:
	case EROFS_SUPER_MAGIC_V1:
	case EXT4_SUPER_MAGIC:
	case F2FS_SUPER_MAGIC:
	case OVERLAYFS_SUPER_MAGIC:
	case SQUASHFS_MAGIC:
	case TMPFS_MAGIC:
	case XFS_SUPER_MAGIC:
	case ZFS_MAGIC:
		return true;
	default:
		return false;
	}
}

/* True if root owns @fd, which has the type and at least the permissions of @mode. */
static bool is_public(int fd, mode_t mode, struct statx *ret)
{
	return fd >= 0 &&
	       statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
		     STATX_BASIC_STATS | STATX_MNT_ID_UNIQUE, ret) == 0 &&
	       ret->stx_uid == 0 && (ret->stx_mode & (S_IFMT | mode)) == mode &&
	       is_local_mount(ret->stx_mnt_id);
}

int duplicate_open(const char *path, uint64_t size)
{
	_cleanup_fd_ int fd = open("/", O_PATH | O_CLOEXEC);
	char name[MFS_NAME_MAX + 1];
	struct statx st;

	if (!system_trees_around(path))
		return -ENOENT;
	for (; *path; path += 1 + strlen(name)) {
		_cleanup_fd_ int dir = steal_fd(&fd);

		if (!is_public(dir, S_IFDIR | 0111, &st) ||
		    mfs_parse_name(path + 1, strcspn(path + 1, "/"), name) < 0)
			return -ENOENT;
		fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	}
	if (!is_public(fd, S_IFREG | 0444, &st) || st.stx_size != size)
		return -ENOENT;
	return fd_reopen(fd, O_RDONLY | O_NONBLOCK | O_NOATIME);
}

bool duplicate_read(int fd, uint64_t offset, size_t len, const uint8_t *hashes, uint8_t *ret)
{
	if (pread(fd, ret, len, (off_t)offset) != (ssize_t)len)
		return false;
	for (size_t at = 0; at < len; at += MFS_HASH_BLOCK, hashes += MFS_HASH_SIZE) {
		const size_t n = MIN(len - at, MFS_HASH_BLOCK);
		uint8_t hash[MFS_HASH_SIZE];

		block_hash(ret + at, n, hash);
		if (memcmp(hash, hashes, sizeof(hash)) != 0)
			return false;
	}
	return true;
}
