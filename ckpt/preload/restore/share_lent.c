/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the open with a duplicate, and only pretends to set its flags; see share_lent.h. */
#include "ckpt/preload/restore/share_lent.h"

#include <fcntl.h>
#include <stdarg.h>
#include <string.h>

#include "ckpt/preload/briefed.h"
#include "common/number.h"

/* criu checks the flags right after it has set them. */
static struct {
	int fd, flags;
} pretended = {.fd = -1};

/* @dir is criu's own directory in /proc, unless the link leads to another file than ours. */
bool share_lent(int dir, const char *path, int flags, int *ret_fd)
{
	const char *rest = strstr(path, "fd/");
	const struct lent_file *file;
	struct statx st;
	uint64_t number;

	if (!rest)
		return false;
	rest += strlen("fd/");
	if (!number_take(&rest, 10, &number) || *rest || number > INT_MAX)
		return false;
	file = briefed_lent_file((int)number);
	if (!file ||
	    syscall(SYS_statx, dir, path, AT_STATX_DONT_SYNC, STATX_INO | STATX_MNT_ID, &st) < 0 ||
	    !lent_file_find(file, 1, &st, getpid(), (int)number))
		return false;
	*ret_fd = fcntl((int)number, flags & O_CLOEXEC ? F_DUPFD_CLOEXEC : F_DUPFD, 0);
	return true;
}

int fcntl64(int fd, int cmd, ...)
{
	const bool is_check = cmd == F_GETFL && fd >= 0 && fd == pretended.fd;
	unsigned long arg;
	va_list ap;

	va_start(ap, cmd);
	arg = va_arg(ap, unsigned long);
	va_end(ap);
	pretended.fd = -1;
	if (is_check)
		return pretended.flags;
	if (cmd != F_SETFL || !briefed_lent_file(fd))
		return (int)syscall(SYS_fcntl, fd, cmd, arg);
	pretended.fd = fd;
	pretended.flags = (int)arg;
	return 0;
}
