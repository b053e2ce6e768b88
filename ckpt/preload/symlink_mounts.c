/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job: keeps the "nosymfollow" flag when criu remounts the
 * job's mounts to set other flags. The guest sets that flag so that no symbolic link can redirect
 * criu (ckpt/state/symlinks.h).
 */
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

#define ST_NOSYMFOLLOW 0x2000

int mount(const char *source, const char *target, const char *type, unsigned long flags,
	  const void *data)
{
	const unsigned long again = MS_REMOUNT | MS_BIND;
	struct statfs fs;

	if ((flags & again) == again && statfs(target, &fs) == 0 && fs.f_flags & ST_NOSYMFOLLOW)
		flags |= MS_NOSYMFOLLOW;
	return (int)syscall(SYS_mount, source, target, type, flags, data);
}
