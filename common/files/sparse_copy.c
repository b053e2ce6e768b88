/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds a file's data with SEEK_DATA, and copies only that; see sparse_copy.h. */
#include "common/files/sparse_copy.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>
#include <linux/fs.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define PIECE_BYTES (1 << 20)

static int copy_data(int from, off_t size, int to, off_t start)
{
	_cleanup_free_ char *piece = malloc(PIECE_BYTES);
	off_t at = start, hole = 0;

	if (!piece)
		return -ENOMEM;
	while (at < size) {
		ssize_t n;
		int r;

		if (at >= hole) {
			at = lseek(from, at, SEEK_DATA);
			hole = at < 0 ? at : lseek(from, at, SEEK_HOLE);
			if (hole < 0)
				return errno == ENXIO ? 0 : -errno;
		}
		n = pread(from, piece, (size_t)MIN(hole - at, PIECE_BYTES), at);
		if (n <= 0)
			return n < 0 ? -errno : 0;
		r = fd_pwrite_full(to, piece, (size_t)n, (uint64_t)(at - start));
		if (r < 0)
			return r;
		at += n;
	}
	return 0;
}

int sparse_copy_part(int from, const struct stat *st, int to, off_t start)
{
	const struct timespec times[2] = {st->st_atim, st->st_mtim};
	const bool is_done = from < 0 || (!start && ioctl(to, FICLONE, from) == 0);
	const int r = is_done ? 0 : copy_data(from, st->st_size, to, start);

	if (r < 0)
		return r;
	if (ftruncate(to, MAX(st->st_size - start, 0)) < 0 || fsync(to) < 0)
		return -errno;
	(void)futimens(to, times);
	return 0;
}

int sparse_copy(int from, const struct stat *st, int to)
{
	return sparse_copy_part(from, st, to, 0);
}
