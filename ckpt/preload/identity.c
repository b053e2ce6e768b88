/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Switches file-system IDs and effective capabilities; see identity.h. */
#include "ckpt/preload/identity.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/rights/file_user.h"

static bool keeps_user, is_effective;

/* Makes those permitted capabilities effective that are in @mask. */
static int set_effective(uint64_t mask)
{
	struct capabilities c;

	if (capabilities_call(SYS_capget, &c) < 0)
		return -1;
	c.sets[0].effective = c.sets[0].permitted & (uint32_t)mask;
	c.sets[1].effective = c.sets[1].permitted & (uint32_t)(mask >> 32);
	return capabilities_call(SYS_capset, &c) < 0 ? -1 : 0;
}

/*
 * Runs @change. A change of IDs clears the parent's death signal, and the flag that lets the job's
 * other processes read /proc/PID, so both are set again.
 */
static int change_ids(int (*change)(const struct file_user *user), const struct file_user *user)
{
	const pid_t parent = getppid();
	int death_signal = 0, r;

	prctl(PR_GET_PDEATHSIG, &death_signal);
	set_effective(UINT64_MAX);
	r = change(user);
	prctl(PR_SET_DUMPABLE, 1);
	prctl(PR_SET_PDEATHSIG, death_signal);
	if (death_signal && getppid() != parent)
		kill(getpid(), death_signal);
	errno = -r;
	return r < 0 ? -1 : 0;
}

/* Asks the kernel for the present IDs, because criu changes them too. */
static int set_ids(const struct file_user *user)
{
	if (file_user_uid() == user->uid && file_user_gid() == user->gid)
		return 0;
	return change_ids(file_user_become, user);
}

static int set_effective_ids(const struct file_user *user)
{
	if (syscall(SYS_setresgid, -1, user->gid, -1) < 0 ||
	    syscall(SYS_setresuid, -1, user->uid, -1) < 0)
		return -errno;
	return 0;
}

int identity_become_user(const struct briefing_file *b, uint32_t keep)
{
	const struct file_user user = {b->uid, b->gid, b->groups, b->group_count};

	return set_ids(&user) < 0 ? -1 : set_effective(keep);
}

int identity_become_peer(const struct briefing_file *b)
{
	const struct file_user user = {b->uid, b->gid, b->groups, b->group_count};

	is_effective = true;
	return set_ids(&user) < 0 || change_ids(set_effective_ids, &user) < 0 ? -1
									      : set_effective(0);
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

	if (is_effective)
		(void)change_ids(set_effective_ids, &root);
	is_effective = false;
	(void)set_ids(keeps_user ? &user : &root);
	(void)set_effective(UINT64_MAX);
	errno = error;
}

bool identity_keeps_user(void)
{
	return keeps_user;
}

void identity_keep_user(const struct briefing_file *b)
{
	keeps_user = true;
	identity_resume(b);
}
