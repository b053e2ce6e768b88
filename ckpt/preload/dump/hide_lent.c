/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces criu's own copy of the descriptor when criu first looks at it; see hide_lent.h. */
#include "ckpt/preload/dump/hide_lent.h"

#include <fcntl.h>
#include <string.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/dump/hide_relayed.h"
#include "common/fd.h"

static bool has_just_hidden; /* criu reads the fdinfo next */
static bool is_nonblocking;  /* that of a named pipe */

int hide_lent(int fd, struct stat *ret)
{
	const struct lent_file *file = briefed_lent_file(fd);

	if (!file || (fcntl(fd, F_GETFL) & O_ACCMODE) == O_RDONLY)
		return 0;
	has_just_hidden = true;
	is_nonblocking = fcntl(fd, F_GETFL) & O_NONBLOCK && fcntl(fd, F_GETPIPE_SZ) >= 0;
	return hide_as_pipe(fd, file->pipe, ret) < 0 ? -1 : 1;
}

/* A pipe would obey the O_RDWR, O_NONBLOCK or O_DIRECT of a regular file in its own way. */
int hide_lent_info(int fd, const char *path)
{
	const char *info = is_nonblocking ? "pos:\t0\nflags:\t04001\n" : "pos:\t0\nflags:\t01\n";

	if (fd < 0 || !has_just_hidden || strncmp(path, "fdinfo/", strlen("fdinfo/")) != 0)
		return fd;
	has_just_hidden = false;
	close(fd);
	fd = memfd_from("fdinfo", info, strlen(info));
	return fd < 0 ? -1 : fd;
}
