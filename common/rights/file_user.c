/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches the credentials for file access; see file_user.h. */
#include "common/rights/file_user.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/rights/reserved_ids.h"

#define FILE_CAPABILITIES (1u << CAP_DAC_OVERRIDE | 1u << CAP_DAC_READ_SEARCH)

/* An agent is the user already, and only switches its capabilities on or off. */
static int use_capabilities(bool on)
{
	struct capabilities c;
	const int r = capabilities_call(SYS_capget, &c);

	if (r < 0)
		return r;
	c.sets[0].effective = c.sets[0].permitted & (on ? ~0u : ~FILE_CAPABILITIES);
	return capabilities_call(SYS_capset, &c);
}

int file_user_become(const struct file_user *user)
{
	if (getuid() == AGENT_UID)
		return user->uid == geteuid() ? use_capabilities(false) : -EPERM;
	/* Avoid glibc's setgroups(), which would change every thread. */
	if (syscall(SYS_setgroups, user->group_count, user->groups) < 0)
		return -errno;
	setfsgid(user->gid);
	setfsuid(user->uid);
	/* These report no errors; only a second call shows whether the first one worked. */
	if (file_user_uid() != user->uid || file_user_gid() != user->gid)
		return -EPERM;
	return 0;
}

int file_user_become_root(void)
{
	if (getuid() == AGENT_UID)
		return use_capabilities(true);
	setfsuid(0);
	setfsgid(0);
	return syscall(SYS_setgroups, 0, NULL) < 0 ? -errno : 0;
}

int file_user_open(const struct file_user *user, const char *path)
{
	const int dumpable = prctl(PR_GET_DUMPABLE);
	int fd = file_user_become(user);

	if (fd == 0) {
		fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
		fd = fd < 0 ? -errno : fd;
	}
	(void)file_user_become_root();
	(void)prctl(PR_SET_DUMPABLE, dumpable); /* a change of IDs clears it */
	return fd;
}
