/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies each file and then removes it, so a second walk finds just those that the first could not
 * deliver. See shm_delivery.h.
 */
#include "job/container/shm_delivery.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <poll.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "ckpt/criu/ghost_files.h"
#include "ckpt/criu/leftover_files.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/sparse_copy.h"
#include "common/job_id.h"
#include "common/safe_text.h"
#include "common/system/child.h"
#include "job/container/job_spec.h"

#define DEPTH_MAX 256 /* each level takes two descriptors */
#define NAMES_MAX 4   /* that are tried for one file */
#define RETRY_MS 1000
#define MODE_BITS (ACCESSPERMS | S_ISVTX)

struct name {
	char s[NAME_MAX + 1];
};

struct delivery {
	uint64_t job;
	char path[PATH_MAX]; /* of the directory that is being filled; cut short if it is longer */
	unsigned int depth;
	struct err renamed; /* about the first file that got another name */
	size_t renamed_count;
};

static bool has_prefix(const char *name, const char *prefix)
{
	return strncmp(name, prefix, strlen(prefix)) == 0;
}

/* The C library uses only the first three words of a semaphore's file. */
static bool is_semaphore(int dir, const char *name, const struct stat *st)
{
	static const uint8_t unused[sizeof(sem_t) - 3 * sizeof(uint32_t)];
	uint8_t end[sizeof(unused)];
	_cleanup_fd_ int fd = -1;

	if (has_prefix(name, "sem.") && st->st_size == sizeof(sem_t))
		fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	return fd >= 0 && pread(fd, end, sizeof(end), sizeof(sem_t) - sizeof(end)) == sizeof(end) &&
	       !memcmp(end, unused, sizeof(end));
}

/* Python leaves its semaphores to a helper process, which ends with the job. */
static bool is_wanted(int dir, const char *name, bool is_at_top, struct stat *ret)
{
	if (dir < 0 || !strcmp(name, ".") || !strcmp(name, "..") ||
	    fstatat(dir, name, ret, AT_SYMLINK_NOFOLLOW) < 0)
		return false;
	if (S_ISDIR(ret->st_mode))
		return !is_at_top || strcmp(name, basename(GHOST_FILES_ELSEWHERE)) != 0;
	if (!S_ISREG(ret->st_mode))
		return S_ISLNK(ret->st_mode);
	return !has_prefix(name, LEFTOVER_LINK) && !(is_at_top && is_semaphore(dir, name, ret));
}

/* ------------------------------------------------------------------ names */

/* Another user can take a name that is easy to guess, so the later ones are random. */
static struct name choose_name(const struct delivery *d, const char *name, unsigned int tries)
{
	struct name chosen;

	if (tries == 0)
		snprintf(chosen.s, sizeof(chosen.s), "%s", name);
	else if (tries == 1)
		snprintf(chosen.s, sizeof(chosen.s), "%.200s.job-%s", name, jobid_str(d->job).s);
	else
		snprintf(chosen.s, sizeof(chosen.s), "%.200s.job-%s.%08x", name,
			 jobid_str(d->job).s, arc4random());
	return chosen;
}

static void note_name(struct delivery *d, const char *wanted, const char *got)
{
	if (strcmp(wanted, got) != 0 && d->renamed_count++ == 0)
		err_set(&d->renamed, 0, "%.100s/%.60s was taken, so the job's is now %.100s/%s",
			d->path, wanted, d->path, got);
}

/* NFS lacks RENAME_NOREPLACE. */
static int give_name(int dir, const char *temporary, const char *name)
{
	if (renameat2(dir, temporary, dir, name, RENAME_NOREPLACE) == 0)
		return 0;
	return errno == EINVAL && linkat(dir, temporary, dir, name, 0) == 0 ? 0 : -errno;
}

/* Returns a directory of the user, or -EEXIST if something else has the name. */
static int open_directory(int dir, const char *name, bool *ret_is_new)
{
	_cleanup_fd_ int fd = -1;
	struct stat st;

	*ret_is_new = mkdirat(dir, name, S_IRWXU) == 0;
	if (!*ret_is_new && errno != EEXIST)
		return -errno;
	fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) < 0)
		return -errno;
	return S_ISDIR(st.st_mode) && st.st_uid == geteuid() && (st.st_mode & S_IRWXU) == S_IRWXU
		       ? steal_fd(&fd)
		       : -EEXIST;
}

static int find_directory(const struct delivery *d, int dir, const char *name,
			  struct name *ret_name, bool *ret_is_new)
{
	int fd = -EEXIST;

	for (unsigned int tries = 0; fd == -EEXIST && tries < NAMES_MAX; tries++) {
		*ret_name = choose_name(d, name, tries);
		fd = open_directory(dir, ret_name->s, ret_is_new);
	}
	return fd;
}

/* ------------------------------------------------------------------ the walk */

static int copy_link(int from, const char *name, int to, const char *temporary)
{
	char target[PATH_MAX + 1] = "";

	if (readlinkat(from, name, target, PATH_MAX) < 0 || symlinkat(target, to, temporary) < 0)
		return -errno;
	return 0;
}

static int copy_regular(int from, const char *name, const struct stat *st, int to,
			const char *temporary)
{
	_cleanup_fd_ int in = -1, out = -1;
	int r;

	if (!(st->st_mode & S_IRUSR) && fchmodat(from, name, st->st_mode | S_IRUSR, 0) < 0)
		return -errno;
	in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (in >= 0)
		out = openat(to, temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	r = out < 0 ? -errno : sparse_copy(in, st, out);
	if (r == 0)
		(void)fchmod(out, st->st_mode & MODE_BITS);
	return r;
}

/* A file gets its name only when it is whole. */
static int move_file(struct delivery *d, int from, const char *name, const struct stat *st, int to)
{
	const struct name temporary = choose_name(d, ".mosix-part", NAMES_MAX);
	int r = S_ISLNK(st->st_mode) ? copy_link(from, name, to, temporary.s)
				     : copy_regular(from, name, st, to, temporary.s);
	struct name chosen = {""};

	if (r == 0)
		r = -EEXIST;
	else if (r == -EEXIST)
		return r;
	for (unsigned int tries = 0; r == -EEXIST && tries < NAMES_MAX; tries++) {
		chosen = choose_name(d, name, tries);
		r = give_name(to, temporary.s, chosen.s);
	}
	(void)unlinkat(to, temporary.s, 0);
	if (r < 0)
		return r;
	note_name(d, name, chosen.s);
	(void)unlinkat(from, name, 0);
	return 0;
}

static int move_entries(struct delivery *d, int from, const char *name, int to);

// NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it
static int move_directory(struct delivery *d, int from, const char *name, const struct stat *st,
			  int to)
{
	const size_t len = strlen(d->path);
	_cleanup_fd_ int dir = -1;
	bool is_new = false;
	struct name chosen;
	int r;

	if (d->depth == DEPTH_MAX)
		return -ENAMETOOLONG;
	if ((st->st_mode & S_IRWXU) != S_IRWXU &&
	    fchmodat(from, name, st->st_mode | S_IRWXU, 0) < 0)
		return -errno;
	dir = find_directory(d, to, name, &chosen, &is_new);
	if (dir < 0)
		return dir;
	note_name(d, name, chosen.s);
	snprintf(d->path + len, sizeof(d->path) - len, "/%s", chosen.s);
	d->depth++;
	r = move_entries(d, from, name, dir);
	d->depth--;
	d->path[len] = '\0';
	if (r < 0)
		return r;
	if (is_new)
		(void)chmod(fd_link(dir).s, st->st_mode & MODE_BITS);
	/* If a pipe or socket keeps it, a second walk makes an empty directory. */
	(void)unlinkat(from, name, AT_REMOVEDIR);
	return 0;
}

/* Goes on after a failure, because smaller files may fit. Returns the first error. */
// NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it
static int move_entries(struct delivery *d, int from, const char *name, int to)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	int first = fd_opendir(from, name, &dir);

	while (dir && (e = readdir(dir))) {
		struct stat st;
		int r;

		if (!is_wanted(dirfd(dir), e->d_name, d->depth == 0, &st))
			continue;
		r = S_ISDIR(st.st_mode) ? move_directory(d, dirfd(dir), e->d_name, &st, to)
					: move_file(d, dirfd(dir), e->d_name, &st, to);
		if (r == -EHOSTUNREACH)
			return r;
		if (first == 0)
			first = r;
	}
	return first;
}

/* ------------------------------------------------------------------ the child */

static int open_at_home(int tree, const char *path)
{
	return open_resolved(tree, path, O_PATH | O_DIRECTORY,
			     RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS);
}

static int move_to_shm(struct delivery *d, int shm, int tree)
{
	_cleanup_fd_ int to = open_at_home(tree, OWN_SHM_USUAL);

	snprintf(d->path, sizeof(d->path), OWN_SHM_USUAL);
	return to < 0 ? to : move_entries(d, shm, ".", to);
}

static int move_to_start(struct delivery *d, int shm, int tree, const Mosix__JobSpec *spec)
{
	_cleanup_fd_ int start = -1, to = -1;
	struct name wanted = choose_name(d, "dev-shm", 1), chosen;
	bool is_new;
	size_t len;

	snprintf(d->path, sizeof(d->path), "%.*s", (int)spec->cwd.len, (char *)spec->cwd.data);
	len = strlen(d->path);
	start = open_at_home(tree, d->path);
	to = start < 0 ? start : find_directory(d, start, wanted.s, &chosen, &is_new);
	if (to < 0)
		return to;
	snprintf(d->path + len, sizeof(d->path) - len, "/%s", chosen.s);
	return move_entries(d, shm, ".", to);
}

static void deliver(int shm, int tree, const Mosix__JobSpec *spec, int report, struct err *ret)
{
	struct delivery d = {.job = spec->job};
	int r, rest = 0;

	do
		r = move_to_shm(&d, shm, tree);
	while (r == -EHOSTUNREACH && !fd_poll(report, POLLERR, RETRY_MS));
	if (r < 0)
		rest = move_to_start(&d, shm, tree, spec);
	if (rest < 0)
		err_set(ret, 0,
			"files that the job left in /dev/shm are lost: neither its home's /dev/shm "
			"(%s) nor %.200s (%s) could take them all",
			strerror(-r), d.path, strerror(-rest));
	else if (r < 0)
		err_set(ret, 0,
			"its home's /dev/shm could not take all files that the job left in its own "
			"(%s); the rest is in %.300s",
			strerror(-r), d.path);
	if (d.renamed_count) {
		const struct err failure = *ret;

		err_set(ret, 0, "%s%s%s%s", failure.text, r < 0 ? "; also, " : "", d.renamed.text,
			d.renamed_count > 1 ? ", and further names have changed likewise" : "");
	}
}

/* The real user stays root, so the job's user can neither trace nor stop this process. */
static bool run_child(const struct container *c, const Mosix__JobSpec *spec, const char *tree,
		      int report)
{
	_cleanup_fd_ int top = open(tree, O_PATH | O_DIRECTORY | O_CLOEXEC);
	_cleanup_dir_ DIR *shm = NULL;
	struct err e = {0};

	umask(0);
	if (top < 0 || container_open_shm(c, &shm) < 0 ||
	    setgroups(spec->n_groups, spec->groups) < 0 || setegid(spec->gid) < 0 ||
	    seteuid(spec->uid) < 0)
		return false;
	deliver(dirfd(shm), top, spec, report, &e);
	return fd_write_full(report, &e, sizeof(e)) == 0;
}

/* ------------------------------------------------------------------ the interface */

bool shm_delivery_is_due(const struct container *c, const Mosix__JobSpec *spec)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	struct stat st;

	/* A job that has home's /dev/shm keeps only temporary files in its own. */
	if (job_spec_shares_shm(spec) || container_open_shm(c, &dir) < 0)
		return false;
	while ((e = readdir(dir)))
		if (is_wanted(dirfd(dir), e->d_name, true, &st))
			return true;
	return false;
}

int shm_delivery_start(const struct container *c, const Mosix__JobSpec *spec, const char *tree)
{
	struct child_setup setup = {.name = "mosix-deliver", .close_fds = true};
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return -errno;
	setup.keep[0] = ends[1];
	pid = child_fork(&setup, NULL);
	if (pid == 0)
		_exit(!run_child(c, spec, tree, ends[1]));
	close(ends[1]);
	if (pid > 0)
		return ends[0];
	close(ends[0]);
	return pid;
}

void shm_delivery_finish(int started, struct err *ret)
{
	_cleanup_fd_ int report = started;

	if (report < 0 || fd_read_full(report, ret, sizeof(*ret)) < 0)
		err_set(ret, 0, "files that the job left in /dev/shm may be lost: %s",
			report < 0 ? strerror(-report) : "the process that delivers them has died");
	ret->text[sizeof(ret->text) - 1] = '\0';
	text_make_safe(ret->text);
}
