/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the job's files through its own mounts, with its user's rights; see survey.h. */
#include "ckpt/kept/survey.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/file_birth.h"
#include "common/files/identity.h"
#include "common/files/mount_point.h"
#include "common/net/message.h"
#include "common/rights/file_user.h"
#include "common/rights/reserved_ids.h"
#include "common/system/proc.h"

#define ACL_MAX 1024

int kept_open_root(const Kept__List *list)
{
	struct capabilities usual = {0}, tracing;
	_cleanup_fd_ int root = -1;
	int r = capabilities_call(SYS_capget, &usual);

	tracing = usual;
	tracing.sets[0].effective |= 1u << CAP_SYS_PTRACE;
	if (r == 0)
		r = capabilities_call(SYS_capset, &tracing);
	if (r < 0)
		return r;
	root = open_resolved(AT_FDCWD, proc_path(list->init, "root").s, O_PATH | O_DIRECTORY, 0);
	/* Nothing else needs that capability. */
	if (getuid() == AGENT_UID)
		usual = (struct capabilities){0};
	r = capabilities_call(SYS_capset, &usual);
	return r < 0 ? r : steal_fd(&root);
}

static bool is_in_any(const ProtobufCBinaryData *trees, size_t count, const char *path)
{
	for (size_t i = 0; i < count; i++) {
		char tree[PATH_MAX];

		snprintf(tree, sizeof(tree), "%.*s", (int)trees[i].len,
			 (const char *)trees[i].data);
		if (path_is_within(path, tree))
			return true;
	}
	return false;
}

bool kept_is_in_same_trees(const Mosix__JobSpec *spec, const Kept__File *f)
{
	return is_in_any(spec->same_trees, spec->n_same_trees, f->path);
}

static int note_target(Kept__List *list, Kept__File *f, int fd)
{
	char target[PATH_MAX];
	const ssize_t len = readlinkat(fd, "", target, sizeof(target));

	if (len < 0)
		return -errno;
	if (kept_list_reserve(list, (size_t)len) < 0)
		return -E2BIG;
	f->target = strndup(target, (size_t)len);
	return f->target ? 0 : -ENOMEM;
}

/* With an ACL the group's bits are its mask. Without it they might give the group too much. */
static void note_acl(Kept__List *list, Kept__File *f, int fd)
{
	uint8_t acl[ACL_MAX];
	const ssize_t len = getxattr(fd_link(fd).s, KEPT_ACL, acl, sizeof(acl));

	if (len < 0 && (errno == ENODATA || errno == ENOTSUP))
		return;
	if (len > 0 && kept_list_reserve(list, (size_t)len) == 0)
		f->acl.data = malloc((size_t)len);
	f->has_acl = f->acl.data != NULL;
	if (!f->has_acl) {
		f->mode &= ~(uint32_t)(S_IRWXG | S_IRWXO);
		return;
	}
	f->acl.len = (size_t)len;
	memcpy(f->acl.data, acl, f->acl.len);
}

static int note_file(Kept__List *list, int root, Kept__File *f, uid_t user)
{
	struct stat st;
	_cleanup_fd_ int fd = kept_look_up(root, f->path, &st);

	if (fd < 0)
		return fd;
	if (f->inode && f->inode != file_inode(st.st_ino))
		return -ESTALE;
	f->inode = file_inode(st.st_ino);
	f->device = st.st_dev ^ (st.st_ino - f->inode);
	f->mode = st.st_mode;
	f->uid = st.st_uid;
	f->gid = st.st_gid;
	f->size = S_ISREG(st.st_mode) ? (uint64_t)st.st_size : 0;
	f->mtime_ns = kept_time_ns(st.st_mtim);
	f->has_birth_ns = S_ISREG(st.st_mode) && !kept_is_program(f);
	f->birth_ns = f->has_birth_ns ? file_birth(fd) : 0;
	if (!(f->uses & KEPT_WRITES))
		f->ctime_ns = kept_time_ns(st.st_ctim);
	if (S_ISLNK(st.st_mode))
		return note_target(list, f, fd);
	if (st.st_uid == user && st.st_mode & (S_IRWXG | S_IRWXO))
		note_acl(list, f, fd);
	return S_ISREG(st.st_mode) || S_ISDIR(st.st_mode) || S_ISFIFO(st.st_mode) ? 0 : -ENODEV;
}

/* The job must see its writes to a file under each name of that file. */
static void share_writes(const Kept__List *list, Kept__File *f)
{
	for (size_t i = 0; f->uses & KEPT_WRITES && i < list->n_files; i++) {
		Kept__File *other = list->files[i];

		if (kept_is_same_file(f, other)) {
			f->uses |= other->uses & (KEPT_READS | KEPT_WRITES);
			other->uses |= f->uses & (KEPT_READS | KEPT_WRITES);
			other->ctime_ns = 0;
		}
	}
}

/* The caller's shell makes such a file just before the start, so it can pass for a scratch file. */
static bool is_callers_output(const Mosix__JobSpec *spec, const Kept__File *f)
{
	bool is_output = false;

	if (f->uses & KEPT_HELD || !f->birth_ns ||
	    f->birth_ns / 1000 > (int64_t)spec->first_start_usec)
		return false;
	for (size_t i = 0; i < spec->n_file_inodes; i++)
		is_output |= file_inode(spec->file_inodes[i]) == f->inode;
	for (size_t i = 0; i < spec->n_descriptors; i++)
		is_output |= spec->descriptors[i]->flags & O_WRONLY &&
			     file_inode(spec->descriptors[i]->inode) == f->inode;
	return is_output;
}

int kept_survey(Kept__List *list, int root, const Mosix__JobSpec *spec, bool parks, struct err *e)
{
	size_t count = 0;
	int result = 0;

	for (size_t i = 0; i < list->n_files; i++) {
		Kept__File *f = list->files[i];
		const bool is_wanted =
			!parks || kept_is_volatile(f->path) || path_is_within("/dev", f->path);
		int r = -ENOENT;

		if (result == 0 && (is_wanted || f->uses & KEPT_MAPS) &&
		    (!(f->uses & KEPT_OF_NODE) || kept_is_in_same_trees(spec, f)))
			r = note_file(list, root, f, spec->uid);
		if (r == -ENOMEM || r == -EIO)
			result = err_sys(e, r, "cannot look at %s", f->path);
		if (r == -E2BIG)
			list->is_cut_short = true;
		if (is_in_any(spec->mfs_mounts, spec->n_mfs_mounts, f->path) ||
		    (f->uses & KEPT_OF_NODE && !kept_is_program(f)))
			f->uses |= KEPT_FOREIGN;
		if (r == 0 && (is_wanted || kept_is_program(f)) && !is_callers_output(spec, f))
			list->files[count++] = f;
		else
			msg_free(f);
	}
	list->n_files = count;
	for (size_t i = 0; i < count; i++)
		share_writes(list, list->files[i]);
	return result;
}

int kept_open_file(int root, const Kept__File *f)
{
	struct stat st;
	_cleanup_fd_ int found = kept_look_up(root, f->path, &st);

	if (found < 0)
		return found;
	if (!S_ISREG(st.st_mode) || file_inode(st.st_ino) != f->inode)
		return -ESTALE;
	return fd_reopen(found, O_RDONLY);
}
