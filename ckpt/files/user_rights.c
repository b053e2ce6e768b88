/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the kernel for the permissions that criu will need; see user_rights.h. */
#include "ckpt/files/user_rights.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "ckpt/criu/leftover_files.h"
#include "ckpt/process/file_reader.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/file_user.h"
#include "common/system/proc.h"

struct question {
	int fd;           /* O_PATH */
	const char *path; /* of a directory below @fd, or NULL for @fd itself */
	int access;
};

static int ask_kernel(void *arg)
{
	const struct question *q = arg;
	_cleanup_fd_ int dir = q->path ? leftover_open_dir(q->fd, q->path) : -1;

	if (q->path && dir < 0)
		return dir;
	return faccessat(q->path ? dir : q->fd, "", q->access, AT_EMPTY_PATH | AT_EACCESS) < 0
		       ? -errno
		       : 0;
}

static bool is_refused(int fd, const char *path, int access)
{
	const int r =
		fd < 0 ? 0 : file_reader_as_user(ask_kernel, &(struct question){fd, path, access});

	return r == -EACCES || r == -EPERM || r == -EROFS;
}

static bool is_directory_closed(pid_t pid, const char *name)
{
	_cleanup_fd_ int root = leftover_open_root(pid);
	char directory[PATH_MAX];

	snprintf(directory, sizeof(directory), "%.*s/", (int)(strrchr(name, '/') - name), name);
	return is_refused(root, directory, W_OK | X_OK);
}

static bool is_open_for_reading(const char *link)
{
	struct stat st;

	return lstat(link, &st) < 0 || st.st_mode & S_IRUSR;
}

const char *user_rights_lacking(pid_t pid, const char *link, const char *name,
				const struct statx *st)
{
	const uid_t user = file_user_uid();
	const bool is_foreign = st->stx_uid != user;
	const bool is_unlinked = *name == '/' && name[proc_name_length(name)];
	_cleanup_fd_ int file = -1;
	struct stat now;

	if (!user || (!is_unlinked && !S_ISFIFO(st->stx_mode)))
		return NULL;
	file = open(link, O_PATH | O_CLOEXEC);
	if (file < 0 || fstat(file, &now) < 0 || S_ISDIR(now.st_mode))
		return NULL;
	/* criu opens both ends of a named pipe, and links a file that has another name left. */
	if (now.st_nlink && is_foreign && is_refused(file, NULL, R_OK | W_OK))
		return "which its user may not both read and write";
	if (now.st_nlink && is_unlinked && is_directory_closed(pid, name))
		return "in whose directory its user may not create files";
	if (!now.st_nlink && S_ISREG(now.st_mode) && is_foreign && !is_open_for_reading(link) &&
	    is_refused(file, NULL, R_OK))
		return "which its user may not read";
	return NULL;
}
