/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces criu's own copy of the descriptor when criu first looks at it; see hide_carried.h. */
#include "ckpt/preload/dump/hide_carried.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "ckpt/preload/briefed.h"
#include "common/cleanup.h"
#include "common/fd.h"

static bool has_just_hidden; /* criu reads the fdinfo next */

static int replace(int fd, uint32_t index, struct stat *st)
{
	static int memfds[CARRIED_MAX];
	char name[32];

	snprintf(name, sizeof(name), CARRIED_MEMFD, index);
	if (memfds[index] <= 0)
		memfds[index] = memfd_create(name, MFD_CLOEXEC);
	has_just_hidden = true;
	return dup3(memfds[index], fd, O_CLOEXEC) < 0 ? -1 : (int)syscall(SYS_fstat, fd, st);
}

int hide_carried(int fd, struct stat *st)
{
	const struct briefing_file *b = briefed_file();

	for (uint32_t i = 0; b && i < b->carried_count; i++)
		if (carried_file_is(&b->carried[i], st->st_dev, st->st_ino, getpid(), fd))
			return replace(fd, i, st);
	return 0;
}

int hide_carried_info(int fd, const char *path)
{
	static const char info[] = "pos:\t0\nflags:\t02\n";

	if (fd < 0 || !has_just_hidden || strncmp(path, "fdinfo/", strlen("fdinfo/")) != 0)
		return fd;
	has_just_hidden = false;
	close(fd);
	fd = memfd_from("fdinfo", info, strlen(info));
	return fd < 0 ? -1 : fd;
}
