/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides whether an old mosix-mfs can be killed (retire.h). Its successor resumes the mount from
 * the saved state. If the kernel cannot resend requests, none may be open at that moment. No file
 * may be mapped for writing, because the page copies are not in that state (saved_copies.h).
 */
#include "mfsfuse/client/retire.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/system/proc_files.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/kernel_session.h"
#include "mfsfuse/wire/kernel_features.h"

/* Mounts the kernel's list of FUSE connections for this process alone: a node may not have it. */
static int open_fusectl(void)
{
	_cleanup_fd_ int context = fsopen("fusectl", FSOPEN_CLOEXEC);
	int fd;

	if (context < 0 || fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -errno;
	fd = fsmount(context, FSMOUNT_CLOEXEC, 0);
	return fd < 0 ? -errno : fd;
}

/* @counter is the file in @fusectl that counts the requests which have no answer yet. */
static int check_drained(int fusectl, const char *counter, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	const int r = file_read_at(fusectl, counter, 64, &text, NULL);

	if (r < 0)
		return err_sys(e, r, "its requests cannot be counted");
	if (strcmp(text, "0\n") != 0)
		return err_set(e, -EBUSY,
			       "programs are using it, and this kernel cannot repeat requests");
	return 0;
}

static int freeze_drained(pid_t pid, dev_t mount, struct err *e)
{
	_cleanup_fd_ int fusectl = open_fusectl();
	char counter[32];
	int r;

	if (fusectl < 0)
		return err_sys(e, fusectl, "its requests cannot be counted");
	snprintf(counter, sizeof(counter), "%u/waiting", minor(mount));
	r = check_drained(fusectl, counter, e);
	if (r == 0)
		r = retire_freeze(pid, e);
	return r < 0 ? r : check_drained(fusectl, counter, e);
}

static int mark_drained(struct err *e)
{
	_cleanup_fd_ int state = pidfd_getfd(RETIRE_PIDFD, DAEMON_STATE_FD, 0);
	const bool drained = true;

	if (state < 0 ||
	    pwrite(state, &drained, sizeof(drained), offsetof(struct state_head, drained)) < 0)
		return err_sys(e, -errno, "its saved state cannot be written");
	return 0;
}

/* Returns the PID if @file is a writable shared mapping on the mount. */
static int match_mapping(void *mount, const struct proc_file *file)
{
	return file->mapped && file->writable && file->dev == *(dev_t *)mount ? file->pid : 0;
}

int client_retire(pid_t pid, struct err *e)
{
	struct statx x;
	dev_t mount;
	int r;

	if (statx(AT_FDCWD, CONF_MFS_MOUNT, AT_STATX_DONT_SYNC, 0, &x) < 0)
		return err_sys(e, -errno, "its mount cannot be found");
	mount = makedev(x.stx_dev_major, x.stx_dev_minor);
	r = proc_files_of_others(match_mapping, &mount);
	if (r < 0)
		return err_sys(e, r, "the files that are mapped through it cannot be listed");
	if (r > 0)
		return err_set(e, -EBUSY, "process %d has mapped a file for writing through it", r);
	if (kernel_resends(kernel_running()))
		return retire_kill(e);
	r = freeze_drained(pid, mount, e);
	if (r == 0)
		r = mark_drained(e);
	return r < 0 ? r : retire_kill(e);
}
