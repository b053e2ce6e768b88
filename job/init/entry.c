/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives a job's process 1 its /proc and its descriptors; see entry.h. */
#include "job/init/entry.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mount.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "job/link/link.h"

/*
 * Makes read-only those parts of /proc that affect the whole node and check only for uid 0. Other
 * users cannot write them anyway, so their jobs skip these mounts.
 */
static int protect_proc(void)
{
	static const char *const paths[] = {
		"proc/sys", "proc/sysrq-trigger", "proc/irq",  "proc/bus",
		"proc/fs",  "proc/acpi",          "proc/scsi", "proc/asound",
	};

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		if (mount(paths[i], paths[i], NULL, MS_BIND, NULL) < 0) {
			if (errno == ENOENT)
				continue;
			return -errno;
		}
		if (mount(NULL, paths[i], NULL,
			  MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC,
			  NULL) < 0)
			return -errno;
	}
	return 0;
}

int entry_create_proc(void)
{
	_cleanup_fd_ int fs = fsopen("proc", FSOPEN_CLOEXEC);

	if (fs < 0 || fsconfig(fs, FSCONFIG_SET_STRING, "source", "proc", 0) < 0 ||
	    fsconfig(fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
		return -1;
	return fsmount(fs, FSMOUNT_CLOEXEC,
		       MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOEXEC);
}

bool entry_attach_proc(int proc, uint32_t first_pid, bool for_root)
{
	char last_pid[16];

	if (move_mount(proc, "", AT_FDCWD, "proc", MOVE_MOUNT_F_EMPTY_PATH) < 0)
		return false;
	/* If this node has no such PIDs, mosix-init chooses others. */
	snprintf(last_pid, sizeof(last_pid), "%u", first_pid - 1);
	if (first_pid)
		(void)file_write_at(proc, "sys/kernel/ns_last_pid", last_pid);
	return !for_root || protect_proc() == 0;
}

/* Moves them to high numbers first, because one may occupy another's target number. */
bool entry_install_fds(const int *fds, const char *tty)
{
	int high[LINK_STREAM_END];

	for (int i = 0; i < LINK_STREAM_END; i++) {
		int fd = high[i] = fds[i];

		if (fd < 0 && i > STDERR_FILENO)
			continue;
		if (fd < 0)
			fd = open(fd == ENTRY_TTY ? tty : "/dev/null", O_RDWR | O_NOCTTY);
		high[i] = fd < 0 ? -1 : fcntl(fd, F_DUPFD, LINK_STREAM_END);
		if (high[i] < 0)
			return false;
	}
	if (close_range(0, LINK_STREAM_END - 1, 0) < 0)
		return false;
	for (int i = 0; i < LINK_STREAM_END; i++)
		if (high[i] >= 0 && dup2(high[i], i) < 0)
			return false;
	return close_range(LINK_STREAM_END, ~0U, 0) == 0;
}
