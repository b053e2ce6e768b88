/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Saves and restores /dev/shm (see dev_shm.h) with GNU tar, which handles sparse files, attributes,
 * links and owners.
 */
#include "ckpt/state/dev_shm.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/engine/leftover_files.h"
#include "ckpt/memory/hidden_pages.h"
#include "common/cleanup.h"
#include "common/fd.h"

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
	(char *)(uintptr_t)"--numeric-owner",
	(char *)(uintptr_t)"--xattrs",
	(char *)(uintptr_t)"--xattrs-include=*",
	(char *)(uintptr_t)"--acls",
	NULL,
};

/*
 * Starts tar in @dir with @archive as its descriptor @target (0 or 1). @hidden is the file of pages
 * to leave out, or 0.
 */
static pid_t run_tar(const char *dir, char *const *args, int archive, int target, int hidden)
{
	struct hidden_environment env;
	char *envp[] = {(char *)(uintptr_t)"LC_ALL=C", hidden ? env.preload : NULL, env.list, NULL};
	pid_t pid = fork();
	int null;

	if (pid)
		return pid < 0 ? -errno : pid;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	hidden_environment(hidden, &env);
	null = open("/dev/null", O_RDWR | O_CLOEXEC);
	for (int i = 0; i < 3; i++)
		dup2(i == target ? archive : null, i);
	if (chdir(dir) == 0) {
		execve("/usr/bin/tar", args, envp);
		execve("/bin/tar", args, envp);
	}
	_exit(127);
}

static int wait_tar(pid_t pid)
{
	int status;

	while (waitpid(pid, &status, 0) < 0) {
		if (errno != EINTR)
			return -errno;
	}
	return status == 0 ? 0 : -EIO;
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
static pid_t start_packing(const char *dir, int images, int hidden, const char *name,
			   char *const *args, struct err *e)
{
	_cleanup_fd_ int fd = openat(images, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	pid_t pid;

	if (fd < 0)
		return err_sys(e, -errno, "Cannot make an image of the job's shared memory files");
	pid = run_tar(dir, args, fd, 1, hidden);
	return pid < 0 ? err_sys(e, pid, "Cannot start tar") : pid;
}

pid_t shm_pack(const char *dir, int images, int hidden, struct err *e)
{
	_cleanup_dir_ DIR *d = opendir(dir);

	if (!d)
		return err_sys(e, -errno, "Cannot read the job's shared memory files");
	return is_empty(d) ? 0 : start_packing(dir, images, hidden, SHM_IMAGE, pack_args, e);
}

int shm_pack_wait(pid_t pid, struct err *e)
{
	int r = pid ? wait_tar(pid) : 0;

	return r < 0 ? err_set(e, r, "tar could not save the job's files in /dev/shm.") : 0;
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

static int add_inode(struct file_names *f, ino_t ino)
{
	ino_t *p = reallocarray(f->inodes, f->n_inodes + 1, sizeof(*p));

	if (!p)
		return -ENOMEM;
	f->inodes = p;
	f->inodes[f->n_inodes++] = ino;
	return 0;
}

static int add_name(struct file_names *f, const char *name)
{
	char **p = reallocarray(f->names, f->n_names + 1, sizeof(*p));

	if (!p)
		return -ENOMEM;
	f->names = p;
	if (asprintf(&f->names[f->n_names], "./%s", name) < 0)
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
			r = add_inode(f, e->d_ino);
	}
	rewinddir(d);
	while (r == 0 && f->n_inodes && (e = readdir(d))) {
		if (has_inode(f, e->d_ino))
			r = add_name(f, e->d_name);
	}
	return r;
}

int shm_pack_links(const char *dir, int images, int hidden, struct err *e)
{
	_cleanup_(file_names_free) struct file_names f = {0};
	char *const base[] = {PACK};
	const size_t n = sizeof(base) / sizeof(*base);
	_cleanup_dir_ DIR *d = opendir(dir);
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
	r = start_packing(dir, images, hidden, SHM_LINKS_IMAGE, args, e);
	return r < 0 ? r : shm_pack_wait(r, e);
}

/* ------------------------------------------------------------------ the destination */

static int unpack_image(const char *dir, int images, const char *name)
{
	_cleanup_fd_ int fd = openat(images, name, O_RDONLY | O_CLOEXEC);
	pid_t pid;

	if (fd < 0)
		return errno == ENOENT ? 0 : -errno;
	pid = run_tar(dir, unpack_args, fd, 0, 0);
	return pid < 0 ? pid : wait_tar(pid);
}

int shm_unpack(const char *dir, int images, struct err *e)
{
	int r = unpack_image(dir, images, SHM_IMAGE);

	if (r == 0)
		r = unpack_image(dir, images, SHM_LINKS_IMAGE);
	return r < 0 ? err_set(e, r, "tar could not restore the job's files in /dev/shm.") : 0;
}
