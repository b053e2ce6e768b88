/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes keys from file handles; see object_key.h. */
#include "mfsfuse/server/changes/object_key.h"

#include <sys/vfs.h>

#include "mfsfuse/server/base/mounts.h"

/* True for local file systems that report all their changes. */
static bool is_watchable_fs(long type)
{
	static const long good[] = {
		0xef53 /* ext4 */,      0x58465342 /* xfs */,  0x01021994 /* tmpfs */,
		0x9123683e /* btrfs */, 0xf2f52010 /* f2fs */,
	};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++) {
		if (type == good[i])
			return true;
	}
	return false;
}

int object_key(int fd, struct object_key *ret)
{
	union kernel_handle u;
	struct statfs f;
	int mount_id;

	if (fstatfs(fd, &f) < 0 || !is_watchable_fs((long)f.f_type))
		return -EOPNOTSUPP;
	u.fh.handle_bytes = OBJECT_HANDLE_MAX;
	if (name_to_handle_at(fd, "", &u.fh, &mount_id, AT_EMPTY_PATH) < 0)
		return -errno;
	if (u.fh.handle_bytes > OBJECT_HANDLE_MAX)
		return -EOVERFLOW;
	*ret = (struct object_key){.type = u.fh.handle_type, .len = u.fh.handle_bytes};
	memcpy(&ret->fsid, &f.f_fsid, sizeof(ret->fsid));
	memcpy(ret->data, u.fh.f_handle, ret->len);
	return 0;
}
