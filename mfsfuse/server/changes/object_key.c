/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes keys from file handles; see object_key.h. */
#include "mfsfuse/server/changes/object_key.h"

#include <sys/vfs.h>

#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/nfs_files.h"
#include "mfsfuse/wire/hash_table.h"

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

struct object_key object_key_of_handle(const struct file_handle *fh)
{
	struct object_key key = {.type = fh->handle_type, .len = fh->handle_bytes};
	unsigned int hash[OBJECT_HANDLE_MAX / sizeof(unsigned int)];

	if (key.len <= sizeof(key.data)) {
		memcpy(key.data, fh->f_handle, key.len);
		return key;
	}
	for (unsigned int i = 0; i < ARRAY_SIZE(hash); i++)
		HASH_VALUE(fh->f_handle + i, key.len - i, hash[i]);
	key.len = sizeof(key.data);
	memcpy(key.data, hash, key.len);
	return key;
}

void object_key_set_device(struct object_key *key, uint32_t device)
{
	key->fsid = device;
	key->type = -1; /* no handle of the kernel has this type */
}

int object_key_on_device(uint32_t device, int fd, struct object_key *ret)
{
	union nfs_handle handle = {.fh.handle_bytes = MAX_HANDLE_SZ};
	int mount;

	if (name_to_handle_at(fd, "", &handle.fh, &mount, AT_EMPTY_PATH | AT_HANDLE_FID) < 0)
		return -errno;
	*ret = object_key_of_handle(&handle.fh);
	object_key_set_device(ret, device);
	return 0;
}

int object_key_open(int mount, const struct object_key *key, int flags)
{
	union kernel_handle u = {.fh = {.handle_bytes = key->len, .handle_type = key->type}};

	memcpy(u.fh.f_handle, key->data, key->len);
	return open_by_handle_at(mount, &u.fh, flags | O_CLOEXEC);
}
