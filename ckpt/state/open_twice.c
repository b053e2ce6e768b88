/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the job's descriptors by inode, and then with kcmp(2); see open_twice.h. */
#include "ckpt/state/open_twice.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/file_identity.h"
#include "common/system/proc.h"

struct open_descriptor {
	pid_t pid;
	int fd;
	dev_t device;
	uint64_t inode;
};

static bool describe(pid_t pid, int fd, struct open_descriptor *ret)
{
	struct statx st;

	if (statx(AT_FDCWD, proc_path(pid, "fd/%d", fd).s, AT_STATX_DONT_SYNC,
		  STATX_TYPE | STATX_INO, &st) < 0)
		return false;
	*ret = (struct open_descriptor){pid, fd, file_dev(&st), st.stx_ino};
	return S_ISREG(st.stx_mode);
}

static void list_process(struct open_twice *t, pid_t pid)
{
	_cleanup_(proc_fds_done) struct proc_fds f = {0};
	struct open_descriptor d;

	(void)proc_fds_open(&f, pid);
	while (proc_fds_next(&f))
		if (describe(pid, f.number, &d) && ARRAY_APPEND(t->list, t->size, t->count, d) < 0)
			return;
}

bool open_twice_is(struct open_twice *t, pid_t pid, int fd)
{
	struct open_descriptor own;

	if (!describe(pid, fd, &own))
		return false;
	while (t->pid_count > 0)
		list_process(t, t->pids[--t->pid_count]);
	for (size_t i = 0; i < t->count; i++) {
		const struct open_descriptor *d = &t->list[i];

		if (d->device == own.device && d->inode == own.inode &&
		    syscall(SYS_kcmp, pid, d->pid, KCMP_FILE, fd, d->fd) > 0)
			return true;
	}
	return false;
}

void open_twice_done(struct open_twice *t)
{
	free(t->list);
}
