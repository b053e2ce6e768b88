/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Renames a job's unix sockets around a move (see named_sockets.h).
 *
 * The kernel tracks the directory entry that a socket was bound to, even across renames. That entry
 * must be the one that remains in the end, or criu takes the socket for deleted at the next move.
 * rename() does nothing if both names belong to the same socket, so a placeholder replaces NAME
 * first.
 */
#include "ckpt/sockets/named_sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>
#include <linux/sockios.h>

#include "ckpt/criu/leftover_files.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/rights/file_user.h"

/* Opens the file that a socket is bound to, with O_PATH. (linux/un.h conflicts with sys/un.h.) */
#define SIOCUNIXFILE (SIOCPROTOPRIVATE + 0)

#define ASIDE ".mosix-aside."
#define IN_BETWEEN ".mosix-between."

struct named {
	int dir;
	struct stat st;          /* of the socket */
	bool is_aside;           /* bound as ASIDE NAME */
	char name[NAME_MAX + 1]; /* without ASIDE */
	char aside[NAME_MAX + 1];
	char between[NAME_MAX + 1]; /* temporary name of the placeholder */
};

/* ------------------------------------------------------------------ names */

static bool is_at(const struct named *n, const char *name)
{
	struct stat st;

	return fstatat(n->dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && st.st_ino == n->st.st_ino &&
	       st.st_dev == n->st.st_dev;
}

static bool is_missing(const struct named *n, const char *name)
{
	struct stat st;

	return fstatat(n->dir, name, &st, AT_SYMLINK_NOFOLLOW) < 0 && errno == ENOENT;
}

/* Probes it by connecting a datagram socket, which disturbs nobody. */
bool named_sockets_is_dead(int file)
{
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_un a = {.sun_family = AF_UNIX};
	struct stat st;

	snprintf(a.sun_path, sizeof(a.sun_path), "%s", fd_link(file).s);
	return fd >= 0 && fstat(file, &st) == 0 && S_ISSOCK(st.st_mode) &&
	       connect(fd, (struct sockaddr *)&a, sizeof(a)) < 0 && errno == ECONNREFUSED;
}

static bool is_dead(const struct named *n, const char *name)
{
	_cleanup_fd_ int file = openat(n->dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);

	return file >= 0 && named_sockets_is_dead(file);
}

static bool add_name(const struct named *n)
{
	return linkat(n->dir, n->aside, n->dir, n->name, 0) == 0;
}

static void move_name_aside(struct named *n)
{
	if (n->is_aside || !is_at(n, n->name) || renameat(n->dir, n->name, n->dir, n->aside) < 0)
		return;
	if (!add_name(n))
		(void)renameat2(n->dir, n->aside, n->dir, n->name, RENAME_NOREPLACE);
}

static void relink_name(struct named *n)
{
	if (!n->is_aside || is_at(n, n->name))
		return;
	if (is_dead(n, n->name))
		(void)unlinkat(n->dir, n->name, 0);
	(void)add_name(n);
}

/*
 * Replaces NAME with an unused socket. If this process is killed afterwards, the next one sees that
 * the name is free. Returns false if the name belongs to another socket.
 */
static bool put_placeholder(const struct named *n)
{
	if (!is_at(n, n->name))
		return false;
	if (mknodat(n->dir, n->between, S_IFSOCK | 0600, 0) < 0)
		return unlinkat(n->dir, n->name, 0) == 0; /* the disk is full */
	return renameat(n->dir, n->between, n->dir, n->name) == 0;
}

static void move_name_back(struct named *n)
{
	if (!n->is_aside) {
		/* Remove a name left by a node that died before it could clean up. */
		if (is_dead(n, n->aside))
			(void)unlinkat(n->dir, n->aside, 0);
		return;
	}
	/* Take the name back, unless another program on this node has taken it. */
	if (is_missing(n, n->name) || put_placeholder(n) || is_dead(n, n->name))
		(void)renameat(n->dir, n->aside, n->dir, n->name);
	else if (!is_at(n, n->name))
		(void)unlinkat(n->dir, n->aside, 0);
}

static void remove_aside_name(struct named *n)
{
	if (n->is_aside)
		(void)unlinkat(n->dir, n->aside, 0);
}

/* ------------------------------------------------------------------ sockets */

/* Opens the file to which the socket was bound, with O_PATH. Returns -1 if the socket has no name
 * in a file system. */
static int open_name(int fd, struct stat *ret_st)
{
	struct sockaddr_un a = {0};
	socklen_t len = sizeof(a);
	int file;

	if (getsockname(fd, (struct sockaddr *)&a, &len) < 0 || a.sun_family != AF_UNIX ||
	    len <= sizeof(sa_family_t) || !a.sun_path[0])
		return -1;
	file = ioctl(fd, SIOCUNIXFILE);
	return file >= 0 && fstat(file, ret_st) < 0 ? fd_close(file) : file;
}

bool named_sockets_is_nameless(int fd)
{
	struct stat st;
	_cleanup_fd_ int file = open_name(fd, &st);

	return file >= 0 && !st.st_nlink;
}

/* Gets the absolute path, in the job, to which the socket is bound. */
static bool find_path(int fd, struct stat *ret_st, char *ret, size_t size)
{
	_cleanup_fd_ int file = open_name(fd, ret_st);
	ssize_t n;

	if (file < 0 || !ret_st->st_nlink)
		return false;
	n = readlink(fd_link(file).s, ret, size - 1);
	if (n <= 0 || *ret != '/')
		return false;
	ret[n] = '\0';
	return true;
}

/* Derives the socket's three names from its current one. Returns false if they are too long. */
static bool derive_names(struct named *n, const char *last)
{
	n->is_aside = strncmp(last, ASIDE, strlen(ASIDE)) == 0;
	last += n->is_aside ? strlen(ASIDE) : 0;
	return *last && (size_t)snprintf(n->name, sizeof(n->name), "%s", last) < sizeof(n->name) &&
	       (size_t)snprintf(n->aside, sizeof(n->aside), ASIDE "%s", last) < sizeof(n->aside) &&
	       (size_t)snprintf(n->between, sizeof(n->between), IN_BETWEEN "%08x", arc4random()) <
		       sizeof(n->between);
}

struct name_change {
	int root;
	void (*fn)(struct named *n);
};

static int change_socket(void *arg, pid_t pid, int number, int fd)
{
	const struct name_change *change = arg;
	_cleanup_fd_ int dir = -1;
	char path[PATH_MAX];
	struct named n;
	char *last;

	if (!find_path(fd, &n.st, path, sizeof(path)))
		return 0;
	last = strrchr(path, '/');
	*last++ = '\0';
	if (tasks_become_user_of(pid) == 0 && derive_names(&n, last)) {
		n.dir = dir = leftover_open_dir(change->root, *path ? path : "/");
		if (dir >= 0)
			change->fn(&n);
	}
	return file_user_become_root();
}

static void change_sockets(pid_t init, const char *cgroup, void (*fn)(struct named *n))
{
	_cleanup_fd_ int root = leftover_open_root(init);
	struct name_change change = {root, fn};

	if (root >= 0)
		(void)snapshot_each_socket(cgroup, change_socket, &change);
}

void named_sockets_move_aside(pid_t init, const char *cgroup)
{
	change_sockets(init, cgroup, move_name_aside);
}

void named_sockets_relink(pid_t init, const char *cgroup)
{
	change_sockets(init, cgroup, relink_name);
}

void named_sockets_move_back(pid_t init, const char *cgroup)
{
	change_sockets(init, cgroup, move_name_back);
}

void named_sockets_remove_aside(pid_t init, const char *cgroup)
{
	change_sockets(init, cgroup, remove_aside_name);
}
