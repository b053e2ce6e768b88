/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces criu's own copy of the descriptor when criu first looks at it; see hide_relayed.h. */
#include "ckpt/preload/dump/hide_relayed.h"

#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "ckpt/process/relayed_name.h"
#include "common/fd.h"

static bool is_relayed(int fd, const struct stat *st)
{
	char name[sizeof(RELAYED_PREFIX)] = "";

	return S_ISREG(st->st_mode) && !major(st->st_dev) &&
	       syscall(SYS_readlink, fd_link(fd).s, name, sizeof(name) - 1) > 0 &&
	       !strcmp(name, RELAYED_PREFIX);
}

int hide_as_pipe(int fd, ino_t number, struct stat *st)
{
	int ends[2], r;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -1;
	r = dup3(ends[1], fd, O_CLOEXEC) < 0 ? -1 : (int)syscall(SYS_fstat, fd, st);
	close(ends[0]);
	close(ends[1]);
	st->st_ino = number;
	return r;
}

int hide_relayed(int fd, struct stat *st)
{
	return is_relayed(fd, st) ? hide_as_pipe(fd, st->st_ino, st) : 0;
}
