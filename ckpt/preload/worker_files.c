/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers criu's descriptor of the image directory; see worker_files.h. */
#include "ckpt/preload/worker_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/user_paths.h"
#include "common/fd.h"
#include "common/number.h"

static int images = -1;

/* The job's files can have any name. A tmpfs gives its top directory the inode 1. */
static bool is_image_directory(int dir)
{
	const struct briefing_file *b = briefed_file();
	struct stat st;

	return b && syscall(SYS_fstat, dir, &st) == 0 && st.st_dev == b->images_dev &&
	       st.st_ino == 1;
}

void worker_files_note(int dir, const char *path)
{
	if (strncmp(path, "pagemap-", strlen("pagemap-")) == 0 && is_image_directory(dir))
		images = dir;
}

int worker_files_open(const char *name)
{
	if (is_image_directory(images))
		return user_paths_open(images, name, O_RDWR | O_CLOEXEC, 0);
	errno = EBADF;
	return -1;
}

int worker_files_replace_smaps(int fd, const char *path)
{
	char name[64] = "";
	int copy;

	if (fd < 0 || strcmp(path, "smaps") != 0 ||
	    readlink(fd_link(fd).s, name, sizeof(name) - 1) < 0 ||
	    strncmp(name, "/proc/", strlen("/proc/")) != 0)
		return fd;
	snprintf(name, sizeof(name), SMAPS_COPY, (int)number_after(name, "/proc/", 10));
	copy = worker_files_open(name);
	if (copy < 0)
		return fd;
	close(fd);
	return copy;
}
