/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves and restores /dev/shm (see dev_shm.h) with GNU tar, which handles sparse files, attributes,
 * links and owners.
 */
#include "ckpt/files/dev_shm.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "ckpt/criu/briefing.h"
#include "ckpt/criu/hidden_pages.h"
#include "ckpt/criu/image_directory.h"
#include "ckpt/criu/leftover_files.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define TAR_LIBRARY "mosix-tar.so"
#define TAR_LOG "tar.log"
#define LOG_MAX (1u << 20)

#define PACK                                                                           \
	(char *)(uintptr_t)"tar", (char *)(uintptr_t)"--create",                       \
		(char *)(uintptr_t)"--one-file-system", (char *)(uintptr_t)"--sparse", \
		(char *)(uintptr_t)"--numeric-owner", (char *)(uintptr_t)"--xattrs",   \
		(char *)(uintptr_t)"--acls"

static char *const pack_args[] = {PACK, (char *)(uintptr_t)".", NULL};

static char *const unpack_args[] = {
	(char *)(uintptr_t)"tar",
	(char *)(uintptr_t)"--extract",
	(char *)(uintptr_t)"--preserve-permissions",
	(char *)(uintptr_t)"--same-owner",
	(char *)(uintptr_t)"--strip-components=1", /* skips /dev/shm itself, which is root's */
	(char *)(uintptr_t)"--numeric-owner",
	(char *)(uintptr_t)"--xattrs",
	(char *)(uintptr_t)"--xattrs-include=*",
	(char *)(uintptr_t)"--acls",
	NULL,
};

/*
 * Returns a copy of the mount at @dir on which no symbolic link is followed, and which has no
 * parent. No path can lead tar out of it.
 */
static int isolate(const char *dir)
{
	struct mount_attr attr = {.attr_set = MOUNT_ATTR_NOSYMFOLLOW};
	_cleanup_fd_ int fd = open_tree(AT_FDCWD, dir, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);

	if (fd < 0 || mount_setattr(fd, "", AT_EMPTY_PATH, &attr, sizeof(attr)) < 0)
		return -errno;
	return steal_fd(&fd);
}

static void exec_tar(const struct shm_job *job, char *const *args, int dir, int archive, int target)
{
	const int null = open("/dev/null", O_RDWR | O_CLOEXEC);
	const int log =
		openat(job->images, TAR_LOG, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	struct briefing_environment briefing;
	struct hidden_environment hidden;
	char *envp[] = {(char *)(uintptr_t)"LC_ALL=C", briefing.preload, briefing.file,
			job->hidden_fd ? hidden.list : NULL, NULL};

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	briefing_environment(job->briefing, TAR_LIBRARY, &briefing);
	hidden_environment(job->hidden_fd, &hidden);
	dup2(archive, target);
	dup2(null, !target);
	dup2(log, STDERR_FILENO);
	/* tar starts where it can do no harm. Its library takes it to @dir. */
	if (dup2(dir, BRIEFING_TAR_DIRECTORY) >= 0 &&
	    fd_set_cloexec(BRIEFING_TAR_DIRECTORY, false) == 0 && chdir("/proc/self/ns") == 0) {
		execve("/usr/bin/tar", args, envp);
		execve("/bin/tar", args, envp);
	}
	_exit(CHILD_FAILED);
}

/* Starts tar with @archive as its descriptor @target (0 or 1). */
static pid_t run_tar(const struct shm_job *job, char *const *args, int archive, int target)
{
	_cleanup_fd_ int dir = isolate(job->dir);
	const pid_t pid =
		dir < 0 ? dir : child_fork(&(struct child_setup){.cgroup = job->cgroup}, NULL);

	if (pid == 0)
		exec_tar(job, args, dir, archive, target);
	return pid;
}

/* @verb says what tar was to do. */
static int wait_tar(const struct shm_job *job, pid_t pid, const char *verb, struct err *e)
{
	_cleanup_free_ char *log = NULL;
	const int status = child_wait(pid);
	int r;

	if (status < 0)
		return err_sys(e, status, "Cannot wait for tar");
	r = briefing_check(job->briefing, BRIEFING_TAR, e);
	if (r < 0 || status == 0)
		return r;
	if (file_read_at(job->images, TAR_LOG, LOG_MAX, &log, NULL) < 0 || !*log)
		return err_set(e, -EIO, "tar could not %s the job's files in /dev/shm.", verb);
	return err_set(e, -EIO, "tar could not %s the job's files in /dev/shm (%.*s).", verb,
		       (int)strcspn(log, "\n"), log);
}

static bool is_empty(DIR *d)
{
	struct dirent *e;

	while ((e = readdir(d))) {
		if (strcmp(e->d_name, ".") != 0 && strcmp(e->d_name, "..") != 0)
			return false;
	}
	return true;
}

/* Starts tar with @args, writing to the new image @name. Returns its pid or a negative errno. */
static pid_t start_packing(const struct shm_job *job, const char *name, char *const *args,
			   struct err *e)
{
	_cleanup_fd_ int fd =
		openat(job->images, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	pid_t pid;

	if (fd < 0)
		return err_sys(e, -errno, "Cannot make an image of the job's shared memory files");
	pid = run_tar(job, args, fd, 1);
	return pid < 0 ? err_sys(e, pid, "Cannot start tar") : pid;
}

pid_t shm_pack(const struct shm_job *job, struct err *e)
{
	_cleanup_dir_ DIR *d = opendir(job->dir);

	if (!d)
		return err_sys(e, -errno, "Cannot read the job's shared memory files");
	return is_empty(d) ? 0 : start_packing(job, SHM_IMAGE, pack_args, e);
}

int shm_pack_wait(const struct shm_job *job, pid_t pid, struct err *e)
{
	return pid ? wait_tar(job, pid, "save", e) : 0;
}

/* ------------------------------------------------------------------ links made by the dump */

struct file_names {
	ino_t *inodes;
	char **names; /* "./NAME" */
	size_t n_inodes, n_names;
};

static void file_names_free(struct file_names *f)
{
	free(f->inodes);
	for (size_t i = 0; i < f->n_names; i++)
		free(f->names[i]);
	free(f->names);
}

static int add_name(struct file_names *f, const char *name)
{
	if (ARRAY_RESERVE(f->names, ARRAY_NO_CAPACITY, f->n_names + 1) < 0 ||
	    asprintf(&f->names[f->n_names], "./%s", name) < 0)
		return -ENOMEM;
	f->n_names++;
	return 0;
}

static bool has_inode(const struct file_names *f, ino_t ino)
{
	for (size_t i = 0; i < f->n_inodes; i++) {
		if (f->inodes[i] == ino)
			return true;
	}
	return false;
}

/* Collects the names of criu's links, and all other names of the same files. */
static int find_links(DIR *d, struct file_names *f)
{
	struct dirent *e;
	int r = 0;

	while (r == 0 && (e = readdir(d))) {
		if (strncmp(e->d_name, LEFTOVER_LINK, strlen(LEFTOVER_LINK)) == 0)
			r = ARRAY_APPEND(f->inodes, ARRAY_NO_CAPACITY, f->n_inodes, e->d_ino);
	}
	rewinddir(d);
	while (r == 0 && f->n_inodes && (e = readdir(d))) {
		if (has_inode(f, e->d_ino))
			r = add_name(f, e->d_name);
	}
	return r;
}

int shm_pack_links(const struct shm_job *job, struct err *e)
{
	_cleanup_(file_names_free) struct file_names f = {0};
	char *const base[] = {PACK};
	const size_t n = ARRAY_SIZE(base);
	_cleanup_dir_ DIR *d = opendir(job->dir);
	_cleanup_free_ char **args = NULL;
	int r = d ? find_links(d, &f) : -errno;

	if (r < 0)
		return err_sys(e, r, "Cannot read the job's shared memory files");
	if (!f.n_names)
		return 0;
	args = calloc(n + f.n_names + 1, sizeof(*args));
	if (!args)
		return err_sys(e, -ENOMEM, "Cannot save the job's shared memory files");
	memcpy(args, base, sizeof(base));
	memcpy(args + n, f.names, f.n_names * sizeof(*args));
	r = start_packing(job, SHM_LINKS_IMAGE, args, e);
	return r < 0 ? r : shm_pack_wait(job, r, e);
}

/* ------------------------------------------------------------------ the destination */

static int unpack_image(const struct shm_job *job, const char *name, struct err *e)
{
	_cleanup_fd_ int fd = openat(job->images, name, O_RDONLY | O_CLOEXEC);
	const pid_t pid = fd < 0 ? -errno : run_tar(job, unpack_args, fd, 0);

	if (fd < 0 && pid == -ENOENT)
		return 0;
	return pid < 0 ? err_sys(e, pid, "Cannot start tar") : wait_tar(job, pid, "restore", e);
}

int shm_unpack(const struct shm_job *job, struct err *e)
{
	const int r = unpack_image(job, SHM_IMAGE, e);

	return r < 0 ? r : unpack_image(job, SHM_LINKS_IMAGE, e);
}
