/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates scratch folders, and keeps the reserve as a directory of files; see folder.h. */
#include "job/scratch/folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define RESERVE CONF_STATE "/reserve"
#define PIECES 64
#define PIECE_BYTES (512 << 10)
/* For the file system's own needs, and the output file of a job that starts. */
#define SPARE_BYTES (256 << 10)
#define SPARE_INODES 4

static bool has_room(size_t bytes)
{
	struct statvfs fs;

	return statvfs(CONF_STATE, &fs) < 0 || (fs.f_bavail * fs.f_frsize >= bytes + SPARE_BYTES &&
						(!fs.f_files || fs.f_favail >= SPARE_INODES));
}

static void fill_reserve(void)
{
	struct stat scratch, state;

	if (stat(CONF_SCRATCH, &scratch) < 0 || stat(CONF_STATE, &state) < 0 ||
	    scratch.st_dev != state.st_dev || mkdir_p(RESERVE, 0700) < 0)
		return;
	for (int i = 0; i < PIECES && has_room(PIECE_BYTES); i++) {
		_cleanup_fd_ int fd = -1;
		char path[sizeof(RESERVE) + 16];

		snprintf(path, sizeof(path), RESERVE "/%d", i);
		fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
		if (fd >= 0)
			(void)posix_fallocate(fd, 0, PIECE_BYTES);
	}
}

void scratch_reserve_release(size_t bytes)
{
	_cleanup_dir_ DIR *dir = NULL;
	const int fd = fd_opendir(AT_FDCWD, RESERVE, &dir) < 0 ? -1 : dirfd(dir);
	const struct dirent *e;

	while (fd >= 0 && !has_room(bytes) && (e = readdir(dir)))
		(void)unlinkat(fd, e->d_name, 0);
}

bool scratch_top_is_ours(void)
{
	struct stat disk, st;

	return lstat(CONF_SCRATCH_DISK, &disk) == 0 && disk.st_uid == 0 &&
	       (!(disk.st_mode & (S_IWGRP | S_IWOTH)) || disk.st_mode & S_ISVTX) &&
	       lstat(CONF_SCRATCH, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == 0 &&
	       !(st.st_mode & (S_IRWXG | S_IRWXO));
}

int scratch_folder_create(const char *path, uid_t uid, gid_t gid, struct err *e)
{
	int r = mkdir_p(CONF_SCRATCH_DISK, 0755);

	if (r == 0)
		r = mkdir_p(CONF_SCRATCH, 0700);
	if (r == 0 && !scratch_top_is_ours())
		return err_set(e, -EPERM,
			       CONF_SCRATCH
			       " must be a folder that only root can enter or replace");
	if (r == 0)
		r = mkdir_p(SCRATCH_GONE, 0700); /* the job may leave no room for it */
	if (r == 0)
		r = mkdir_p(path, 0700);
	if (r == 0 && chown(path, uid, gid) < 0)
		r = -errno;
	if (r < 0)
		return err_sys(e, r, "cannot create %s", path);
	fill_reserve();
	return 0;
}
