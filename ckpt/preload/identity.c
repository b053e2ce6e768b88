/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches file-system IDs and effective capabilities; see identity.h. */
#include "ckpt/preload/identity.h"

#include <errno.h>
#include <signal.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "ckpt/process/file_user.h"

static bool keeps_user;

/* Makes those permitted capabilities effective that are in @mask. */
static int set_effective(uint64_t mask)
{
	struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct d[2];

	if (syscall(SYS_capget, &h, d) < 0)
		return -1;
	d[0].effective = d[0].permitted & (uint32_t)mask;
	d[1].effective = d[1].permitted & (uint32_t)(mask >> 32);
	return (int)syscall(SYS_capset, &h, d);
}

/*
 * Sets the IDs unless they are set already; criu changes them too. A change clears the parent's
 * death signal, and the flag that lets the job's other processes read /proc/PID.
 */
static int set_ids(const struct file_user *user)
{
	int death_signal = 0, r;
	pid_t parent;

	if ((uid_t)setfsuid((uid_t)-1) == user->uid && (gid_t)setfsgid((gid_t)-1) == user->gid)
		return 0;
	parent = getppid();
	prctl(PR_GET_PDEATHSIG, &death_signal);
	set_effective(UINT64_MAX);
	r = file_user_become(user);
	prctl(PR_SET_DUMPABLE, 1);
	prctl(PR_SET_PDEATHSIG, death_signal);
	if (death_signal && getppid() != parent)
		kill(getpid(), death_signal);
	errno = -r;
	return r < 0 ? -1 : 0;
}

int identity_become_user(const struct briefing_file *b, uint32_t keep)
{
	const struct file_user user = {b->uid, b->gid, b->groups, b->group_count};

	return set_ids(&user) < 0 ? -1 : set_effective(keep);
}

void identity_become_root(void)
{
	(void)set_ids(&(struct file_user){0});
	(void)set_effective(UINT64_MAX);
}

void identity_resume(const struct briefing_file *b)
{
	const struct file_user user = {b->uid, b->gid, b->groups, b->group_count}, root = {0};
	const int error = errno;

	(void)set_ids(keeps_user ? &user : &root);
	(void)set_effective(UINT64_MAX);
	errno = error;
}

void identity_keep_user(const struct briefing_file *b)
{
	keeps_user = true;
	identity_resume(b);
}
