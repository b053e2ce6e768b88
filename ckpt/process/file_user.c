/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches the credentials for file access; see file_user.h. */
#include "ckpt/process/file_user.h"

#include <errno.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

int file_user_become(const struct file_user *user)
{
	/* Avoid glibc's setgroups(), which would change every thread. */
	if (syscall(SYS_setgroups, user->group_count, user->groups) < 0)
		return -errno;
	setfsgid(user->gid);
	setfsuid(user->uid);
	/* These report no errors; only a second call shows whether the first one worked. */
	if ((uid_t)setfsuid((uid_t)-1) != user->uid || (gid_t)setfsgid((gid_t)-1) != user->gid)
		return -EPERM;
	return 0;
}

int file_user_become_root(void)
{
	setfsuid(0);
	setfsgid(0);
	return syscall(SYS_setgroups, 0, NULL) < 0 ? -errno : 0;
}

int capabilities_call(long call, struct capabilities *c)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};

	return syscall(call, &header, c->sets) < 0 ? -errno : 0;
}
