/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the flags of one mount. Unlike statfs(), this asks no file server. It is inline and makes
 * its own system calls, because a library in criu uses it.
 */
#ifndef MOSIX_COMMON_SYSTEM_MOUNT_ATTRIBUTES_H
#define MOSIX_COMMON_SYSTEM_MOUNT_ATTRIBUTES_H

#include <fcntl.h>
#include <stdint.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Gets the MOUNT_ATTR_* flags of a mount. Returns false on failure, as on Linux 6.7. */
static inline bool mount_attributes_by_id(uint64_t unique_id, uint64_t *ret)
{
	struct mnt_id_req request = {
		.size = MNT_ID_REQ_SIZE_VER0, .mnt_id = unique_id, .param = STATMOUNT_MNT_BASIC};
	struct statmount found = {0};

	if (syscall(SYS_statmount, &request, &found, sizeof(found), 0) < 0)
		return false;
	*ret = found.mnt_attr;
	return true;
}

/* The same for the mount of @path. */
static inline bool mount_attributes_get(const char *path, uint64_t *ret)
{
	struct statx st = {0};

	return syscall(SYS_statx, AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_MNT_ID_UNIQUE, &st) ==
		       0 &&
	       st.stx_mask & STATX_MNT_ID_UNIQUE && mount_attributes_by_id(st.stx_mnt_id, ret);
}

#endif
