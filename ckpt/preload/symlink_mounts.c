/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Loaded into criu when it restores a job. The job's mounts come from the guest with "nosymfollow",
 * so that no symbolic link leads criu elsewhere; criu sets other flags of them anew and would lose
 * it.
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
