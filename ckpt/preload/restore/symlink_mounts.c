/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: keeps the "nosymfollow" flag when criu remounts the
 * job's mounts to set other flags. The guest sets that flag so that no symbolic link can redirect
 * criu (ckpt/files/symlinks.h).
 */
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/system/mount_attributes.h"

#define ST_NOSYMFOLLOW 0x2000

static bool follows_no_links(const char *path)
{
	uint64_t attributes;
	struct statfs fs;

	if (mount_attributes_get(path, &attributes))
		return attributes & MOUNT_ATTR_NOSYMFOLLOW;
	return statfs(path, &fs) == 0 && fs.f_flags & ST_NOSYMFOLLOW;
}

int mount(const char *source, const char *target, const char *type, unsigned long flags,
	  const void *data)
{
	const unsigned long again = MS_REMOUNT | MS_BIND;

	if ((flags & again) == again && follows_no_links(target))
		flags |= MS_NOSYMFOLLOW;
	return (int)syscall(SYS_mount, source, target, type, flags, data);
}
