/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * squash-fs DIRECTORY MOUNTPOINT LOG: shows DIRECTORY as an NFS server with root_squash would. Each
 * request runs with the caller's IDs, and with those of nobody for root.
 *
 * It also traces system calls. The kernel caches no name here, so every call on a path arrives as a
 * request, whichever program makes it and however. LOG gets a line for each one:
 *
 *	root|capable|user OPERATION NAME COMMAND
 *
 * "capable" is a caller with a user's IDs and a capability that overrides file permissions. Calls
 *on descriptors, such as read() and fstat(), are not logged.
 */
#define FUSE_USE_VERSION 314
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fuse_lowlevel.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fsuid.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define NODES_MAX 900 /* never forgotten */
#define NOBODY 65534
#define FILE_CAPABILITIES 0x1fu /* CAP_CHOWN to CAP_FSETID */

static struct node {
	int fd; /* O_PATH */
	ino_t inode;
	char name[NAME_MAX + 1]; /* its first */
} nodes[NODES_MAX];
static size_t node_count = FUSE_ROOT_ID + 1;
static FILE *log_file;

/* ------------------------------------------------------------------ callers */

static void become(uid_t uid, gid_t gid)
{
	setfsuid(0);
	setfsgid(gid);
	setfsuid(uid);
}

/* Logs the request, and takes the caller's IDs. */
static void begin(fuse_req_t req, const char *operation, const char *name)
{
	const struct fuse_ctx *c = fuse_req_ctx(req);
	_cleanup_free_ char *status = NULL;
	unsigned long long caps = 0;
	char command[32] = "?";
	const char *line, *kind;

	become(0, 0);
	if (proc_read(c->pid, "status", &status) == 0 && (line = strstr(status, "CapEff:"))) {
		sscanf(status, "Name: %31s", command);
		caps = strtoull(line + strlen("CapEff:"), NULL, 16);
	}
	kind = caps & FILE_CAPABILITIES ? "capable" : "user";
	fprintf(log_file, "%s %s %s %s\n", c->uid ? kind : "root", operation, name, command);
	become(c->uid ? c->uid : NOBODY, c->uid ? c->gid : NOBODY);
}

static void reply_result(fuse_req_t req, long r)
{
	fuse_reply_err(req, r < 0 ? errno : 0);
}

/* ------------------------------------------------------------------ names */

static int find_entry(fuse_ino_t parent, const char *name, struct fuse_entry_param *ret)
{
	_cleanup_fd_ int fd = openat(nodes[parent].fd, name, O_PATH | O_NOFOLLOW);

	*ret = (struct fuse_entry_param){.ino = FUSE_ROOT_ID};
	if (fd < 0 || fstat(fd, &ret->attr) < 0)
		return -1;
	while (ret->ino < node_count && nodes[ret->ino].inode != ret->attr.st_ino)
		ret->ino++;
	if (ret->ino < node_count)
		return 0;
	errno = ENFILE;
	if (node_count == NODES_MAX)
		return -1;
	nodes[node_count] = (struct node){steal_fd(&fd), ret->attr.st_ino, ""};
	snprintf(nodes[node_count++].name, sizeof(nodes->name), "%s", name);
	return 0;
}

/* Answers a request that has made the entry with the result @r. */
static void reply_entry(fuse_req_t req, int r, fuse_ino_t parent, const char *name)
{
	struct fuse_entry_param e;

	if (r < 0 || find_entry(parent, name, &e) < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_entry(req, &e);
}

static void on_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	begin(req, "lookup", name);
	reply_entry(req, 0, parent, name);
}

static void on_mknod(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode, dev_t dev)
{
	begin(req, "mknod", name);
	reply_entry(req, mknodat(nodes[parent].fd, name, mode, dev), parent, name);
}

static void on_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode)
{
	begin(req, "mkdir", name);
	reply_entry(req, mkdirat(nodes[parent].fd, name, mode), parent, name);
}

static void on_symlink(fuse_req_t req, const char *target, fuse_ino_t parent, const char *name)
{
	begin(req, "symlink", name);
	reply_entry(req, symlinkat(target, nodes[parent].fd, name), parent, name);
}

static void on_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent, const char *name)
{
	begin(req, "link", name);
	reply_entry(req,
		    linkat(AT_FDCWD, fd_link(nodes[ino].fd).s, nodes[parent].fd, name,
			   AT_SYMLINK_FOLLOW),
		    parent, name);
}

static void on_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	begin(req, "unlink", name);
	reply_result(req, unlinkat(nodes[parent].fd, name, 0));
}

static void on_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	begin(req, "rmdir", name);
	reply_result(req, unlinkat(nodes[parent].fd, name, AT_REMOVEDIR));
}

static void on_rename(fuse_req_t req, fuse_ino_t parent, const char *name, fuse_ino_t new_parent,
		      const char *new_name, unsigned int flags)
{
	begin(req, "rename", name);
	reply_result(req, renameat2(nodes[parent].fd, name, nodes[new_parent].fd, new_name, flags));
}

static void on_readlink(fuse_req_t req, fuse_ino_t ino)
{
	char target[PATH_MAX] = "";

	if (readlinkat(nodes[ino].fd, "", target, sizeof(target) - 1) < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_readlink(req, target);
}

/* ------------------------------------------------------------------ attributes */

static void on_getattr(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *file)
{
	struct stat st;

	if (fstat(nodes[ino].fd, &st) < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_attr(req, &st, 0);
}

static int set_by_name(const char *path, const struct stat *st, int what)
{
	const struct timespec omit = {.tv_nsec = UTIME_OMIT};
	const struct timespec times[2] = {what & FUSE_SET_ATTR_ATIME ? st->st_atim : omit,
					  what & FUSE_SET_ATTR_MTIME ? st->st_mtim : omit};

	if (what & (FUSE_SET_ATTR_UID | FUSE_SET_ATTR_GID) &&
	    chown(path, what & FUSE_SET_ATTR_UID ? st->st_uid : (uid_t)-1,
		  what & FUSE_SET_ATTR_GID ? st->st_gid : (gid_t)-1) < 0)
		return -1;
	if ((what & FUSE_SET_ATTR_MODE && chmod(path, st->st_mode) < 0) ||
	    (what & FUSE_SET_ATTR_SIZE && truncate(path, st->st_size) < 0))
		return -1;
	return utimensat(AT_FDCWD, path, times, 0);
}

static void on_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int what,
		       struct fuse_file_info *file)
{
	int r;

	if (file && what & FUSE_SET_ATTR_SIZE) {
		r = ftruncate((int)file->fh, st->st_size);
	} else {
		begin(req, "setattr", nodes[ino].name);
		r = set_by_name(fd_link(nodes[ino].fd).s, st, what);
	}
	if (r < 0)
		fuse_reply_err(req, errno);
	else
		on_getattr(req, ino, NULL);
}

/* fchdir() asks this too, so only the caller's IDs count, as for any call on a descriptor. */
static void on_access(fuse_req_t req, fuse_ino_t ino, int mode)
{
	const struct fuse_ctx *c = fuse_req_ctx(req);

	become(c->uid ? c->uid : NOBODY, c->uid ? c->gid : NOBODY);
	reply_result(req,
		     syscall(SYS_faccessat2, nodes[ino].fd, "", mode, AT_EMPTY_PATH | AT_EACCESS));
}

/* ------------------------------------------------------------------ open files */

static void on_open(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *file)
{
	int fd;

	begin(req, "open", nodes[ino].name);
	fd = fd_reopen(nodes[ino].fd, file->flags & ~O_NOFOLLOW);
	file->fh = (uint64_t)fd;
	if (fd < 0)
		fuse_reply_err(req, -fd);
	else
		fuse_reply_open(req, file);
}

static void on_create(fuse_req_t req, fuse_ino_t parent, const char *name, mode_t mode,
		      struct fuse_file_info *file)
{
	struct fuse_entry_param e;
	int fd;

	begin(req, "create", name);
	fd = openat(nodes[parent].fd, name, file->flags | O_CREAT, mode);
	file->fh = (uint64_t)fd;
	if (fd < 0 || find_entry(parent, name, &e) < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_create(req, &e, file);
}

static void on_release(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *file)
{
	reply_result(req, close((int)file->fh));
}

static void on_read(fuse_req_t req, fuse_ino_t ino, size_t size, off_t at,
		    struct fuse_file_info *file)
{
	_cleanup_free_ char *data = malloc(size);
	const ssize_t n = data ? pread((int)file->fh, data, size, at) : -1;

	if (n < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_buf(req, data, (size_t)n);
}

static void on_write(fuse_req_t req, fuse_ino_t ino, const char *data, size_t size, off_t at,
		     struct fuse_file_info *file)
{
	const ssize_t n = pwrite((int)file->fh, data, size, at);

	if (n < 0)
		fuse_reply_err(req, errno);
	else
		fuse_reply_write(req, (size_t)n);
}

/* Answers with one entry at a time. */
static void on_readdir(fuse_req_t req, fuse_ino_t ino, size_t size, off_t at,
		       struct fuse_file_info *file)
{
	struct dirent64 d[2];
	char entry[512];
	size_t len = 0;

	if (lseek((int)file->fh, at, SEEK_SET) >= 0 && getdents64((int)file->fh, d, sizeof(d)) > 0)
		len = fuse_add_direntry(
			req, entry, sizeof(entry), d->d_name,
			&(struct stat){.st_ino = d->d_ino, .st_mode = DTTOIF((mode_t)d->d_type)},
			d->d_off);
	fuse_reply_buf(req, entry, len <= size ? len : 0);
}

int main(int argc, char **argv)
{
	static const struct fuse_lowlevel_ops ops = {
		.lookup = on_lookup,
		.mknod = on_mknod,
		.mkdir = on_mkdir,
		.symlink = on_symlink,
		.link = on_link,
		.unlink = on_unlink,
		.rmdir = on_rmdir,
		.rename = on_rename,
		.readlink = on_readlink,
		.getattr = on_getattr,
		.setattr = on_setattr,
		.access = on_access,
		.open = on_open,
		.opendir = on_open,
		.create = on_create,
		.release = on_release,
		.releasedir = on_release,
		.read = on_read,
		.write = on_write,
		.readdir = on_readdir,
	};
	char *options[] = {argv[0], (char[]){"-oallow_other"}};
	struct fuse_args args = FUSE_ARGS_INIT(2, options);
	struct fuse_session *session;

	if (argc != 4) {
		fprintf(stderr, "usage: squash-fs DIRECTORY MOUNTPOINT LOG\n");
		return 2;
	}
	nodes[FUSE_ROOT_ID] = (struct node){open(argv[1], O_PATH | O_DIRECTORY), 0, "."};
	log_file = fopen(argv[3], "ae");
	session = fuse_session_new(&args, &ops, sizeof(ops), NULL);
	if (nodes[FUSE_ROOT_ID].fd < 0 || !log_file || !session ||
	    fuse_session_mount(session, argv[2]) != 0) {
		perror("squash-fs");
		return 1;
	}
	setlinebuf(log_file);
	umask(0);
	_exit(fuse_session_loop(session) < 0);
}
