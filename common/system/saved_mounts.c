/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks mount points up with the caller's rights; see saved_mounts.h. */
#include "common/system/saved_mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>

#include "common/fd.h"

size_t saved_mounts_find_missing(Mosix__JobSpec *saved)
{
	size_t count = 0;

	for (size_t i = 0; i < saved->n_home_mounts; i++) {
		const ProtobufCBinaryData point = saved->home_mounts[i];
		char path[PATH_MAX];
		int fd;

		snprintf(path, sizeof(path), "%.*s", (int)point.len, (const char *)point.data);
		fd = open_resolved(AT_FDCWD, path, O_PATH, 0);
		fd_close(fd);
		if (fd == -ENOENT) {
			saved->home_mounts[i] = saved->home_mounts[count];
			saved->home_mounts[count++] = point;
		}
	}
	return count;
}
