/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Maps each operation to the paths that it uses and the access that it needs, and checks them
 * against the exports. See exports.h.
 */
#include "mfsfuse/server/files/exports.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "common/config/exports.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/files/link_paths.h"

#define AWAIT_MS 2000 /* less than a client waits for the reply to its HELLO */

enum use {
	USE_PASS, /* traverses the path, perhaps to an export below it */
	USE_READ, /* for a directory, the same as USE_PASS */
	USE_WRITE,
	USE_MOVE, /* renames it, so that export lines below it would no longer match */
};

static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER; /* protects the table */
static struct exports table;
static atomic_bool has_lines, is_incomplete, is_configured;

void exports_configure(const Mosix__MfsConfig *config)
{
	struct exports fresh = {0};
	bool same;
	int r = 0;

	for (size_t i = 0; r == 0 && i < config->n_exports; i++) {
		const Mosix__MfsExport *x = config->exports[i];

		r = x->path ? exports_add(&fresh, &(struct export){x->path, x->nodes, x->n_nodes,
								   x->access})
			    : -EPROTO;
	}
	if (r < 0)
		log_err("Cannot load the exports, so no file is served to other nodes: %s",
			strerror(-r));
	is_incomplete = r < 0;
	pthread_rwlock_wrlock(&lock);
	same = exports_are_equal(&table, &fresh);
	exports_done(&table);
	table = fresh;
	has_lines = table.count || is_incomplete;
	pthread_rwlock_unlock(&lock);
	is_configured = true;
	if (!same)
		deleg_recall_access();
}

bool exports_await(void)
{
	for (int ms = 0; !is_configured && ms < AWAIT_MS; ms += 5)
		usleep(5000);
	return is_configured;
}

/* A job has no more access than its home has, wherever it runs. No line applies to this node. */
static bool is_node_bound(const struct session *s)
{
	return s->node != server.node;
}

static bool is_home_bound(const struct session *s)
{
	return s->home && s->home != server.node;
}

static bool is_subject_to_exports(const struct request *rq)
{
	return has_lines && (is_node_bound(rq->s) || is_home_bound(rq->s));
}

static int check_path_for_node(uint32_t node, const char *path, enum use use)
{
	enum export_access access;
	int r = 0;

	pthread_rwlock_rdlock(&lock);
	access = is_incomplete ? EXPORT_NONE : exports_access(&table, node, path);
	if (access == EXPORT_NONE &&
	    (use != USE_PASS || !exports_has_access_below(&table, node, path, EXPORT_READ)))
		r = -EACCES;
	else if (access == EXPORT_READ && use >= USE_WRITE)
		r = -EROFS;
	else if (use == USE_MOVE && exports_has_access_below(&table, node, path, EXPORT_NONE))
		r = -EBUSY;
	pthread_rwlock_unlock(&lock);
	return r;
}

static int check_path(const struct session *s, const char *path, enum use use)
{
	const int r = is_node_bound(s) ? check_path_for_node(s->node, path, use) : 0;

	return r == 0 && is_home_bound(s) ? check_path_for_node(s->home, path, use) : r;
}

/*
 * Checks @name in the directory @fd, or @fd itself if @name is NULL. Returns -ESTALE if the kernel
 * reports "/" for a file: it has forgotten the path, or knows only one outside the file's mount.
 */
static int check_fd(const struct request *rq, int fd, const char *name, enum use use)
{
	char path[PATH_MAX + 1 + MFS_NAME_MAX + 1];
	const int r = fd_read_path(fd, path);
	size_t n;

	if (r < 0)
		return r;
	n = strlen(path);
	if (n == 1 && !has_mode(fd, S_IFDIR, 0, 0))
		return -ESTALE;
	if (use == USE_READ && has_mode(fd, S_IFDIR, 0, 0))
		use = USE_PASS;
	if (name)
		snprintf(path + n, sizeof(path) - n, "%s%s", n == 1 ? "" : "/", name);
	return check_path(rq->s, path, use);
}

/* Gets the path of the handle's mount. Returns false unless the same rules hold in all of it. */
static bool find_uniform_mount(const struct session *s, const struct mfs_fh *fh, char ret[PATH_MAX])
{
	bool is_uniform;

	if (fh->kind != MFS_FH_HANDLE || mounts_path(fh->mount, ret) < 0)
		return false;
	pthread_rwlock_rdlock(&lock);
	is_uniform = (!is_node_bound(s) || exports_are_uniform(&table, s->node, ret)) &&
		     (!is_home_bound(s) || exports_are_uniform(&table, s->home, ret));
	pthread_rwlock_unlock(&lock);
	return is_uniform;
}

static bool has_several_links(int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && !S_ISDIR(st.st_mode) && st.st_nlink > 1;
}

/*
 * Checks the inode @fd itself. The path that the kernel reports for a handle may be none, or
 * another link than the client uses. If nothing else decides, ESTALE makes the client look the file
 * up again, which restores the path.
 */
static int check_inode(const struct request *rq, const struct mfs_fh *fh, int fd, enum use use)
{
	const int r = check_fd(rq, fd, NULL, use);
	char path[PATH_MAX];

	if (r == 0 || (r != -ESTALE && !has_several_links(fd)))
		return r;
	if (find_uniform_mount(rq->s, fh, path) || link_path_find(rq->s, fh, fd, path))
		return check_path(rq->s, path, use);
	return -ESTALE;
}

void exports_note_found(const struct request *rq, int fd, const struct mfs_attr *a)
{
	char path[PATH_MAX], earlier[PATH_MAX];

	if (!is_subject_to_exports(rq) || S_ISDIR(a->mode) || a->nlink < 2 ||
	    fd_read_path(fd, path) < 0)
		return;
	/* The client may use both paths, and its requests do not say which: keep the better. */
	if (check_path(rq->s, path, USE_WRITE) == 0 ||
	    !link_path_find(rq->s, &a->fh, fd, earlier) ||
	    check_path(rq->s, earlier, USE_WRITE) < 0)
		link_path_set(rq->s, &a->fh, path);
}

bool exports_show(const struct request *rq, const char *path)
{
	return !is_subject_to_exports(rq) || check_path(rq->s, path, USE_PASS) == 0;
}

bool exports_can_move(const struct request *rq, const char *path)
{
	return !is_subject_to_exports(rq) || check_path(rq->s, path, USE_MOVE) == 0;
}

bool exports_can_look_up(const struct request *rq, int dir, const char *name)
{
	return !is_subject_to_exports(rq) || check_fd(rq, dir, name, USE_PASS) == 0;
}

/*
 * An inode that cannot be found passes the check: the operation then fails, or works on a deleted
 * file that the client has open. A pin does not pass, because it may be back a moment later.
 */
static int check_node(const struct request *rq, const struct mfs_fh *fh, const char *name,
		      enum use use)
{
	_cleanup_inode_fd_ struct inode_fd node = INODE_FD_NULL;
	const int r = inode_fd_open(rq->s, fh, &node);

	if (r < 0 || node.fd < 0)
		return fh->kind == MFS_FH_PIN ? r : 0;
	return name ? check_fd(rq, node.fd, name, use) : check_inode(rq, fh, node.fd, use);
}

/* Checks the name at the start of @in. With @whole, the name is all of @in. */
static int check_name(const struct request *rq, const struct mfs_fh *dir, struct unpacker *in,
		      bool whole, enum use use)
{
	char name[MFS_NAME_MAX + 1];
	size_t len = in->len;
	const char *text = whole ? (const char *)in->data : mfs_get_string(in, &len);
	const int r = mfs_parse_name(text, len, name);

	return r < 0 ? r : check_node(rq, dir, name, use);
}

/*
 * Checks a change of the inode itself. If the request names an open file, the operation acts on
 * that file and ignores the handle. With @by_descriptor, a file that is open for writing passes.
 */
static int check_change(const struct request *rq, bool by_descriptor)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};

	if (!rq->h.file || served_file_get(rq->s, rq->h.file, &file.f) < 0)
		return check_node(rq, &rq->h.node, NULL, USE_WRITE);
	if (by_descriptor && (file.f->flags & O_ACCMODE) != O_RDONLY)
		return 0;
	return check_node(rq, &file.f->node, NULL, USE_WRITE);
}

/*
 * Checks both ends of a link or rename. A link needs write access to its source: a new link in a
 * writable directory would let the node change a file that it may only read.
 */
static int check_link_or_rename(const struct request *rq, struct unpacker *in)
{
	struct mfs_fh to;
	int r;

	mfs_get_fh(in, &to);
	if (rq->h.op == MFS_OP_LINK)
		r = check_change(rq, false);
	else
		r = check_name(rq, &rq->h.node, in, false, USE_MOVE);
	return r < 0 ? r : check_name(rq, &to, in, false, USE_MOVE);
}

/* True if the client has the request's inode open, or may have opened it under a delegation. */
static bool is_open(const struct request *rq)
{
	return deleg_may_have_open(rq->s, &rq->h.node) || session_uses(rq->s, &rq->h.node);
}

/*
 * Checks read access to the inode. An open inode passes: the requests for fstat(2) or fgetxattr(2)
 * do not name the open file, and a REOPEN that follows a recall must not fail.
 */
static int check_read(const struct request *rq)
{
	const int r = check_node(rq, &rq->h.node, NULL, USE_READ);

	return r < 0 && is_open(rq) ? 0 : r;
}

/*
 * Checks a request for attributes. The root passes, so that "ls -l /mfs" works. So does a file
 * whose path is forgotten: the client's kernel does not retry fstat(2) after ESTALE, and it opens
 * fifos and O_PATH descriptors without telling the server.
 */
static int check_stat(const struct request *rq)
{
	const int r = check_read(rq);

	return r == -ESTALE || rq->h.node.kind == MFS_FH_ROOT ? 0 : r;
}

/* The switch has no default, so that the compiler demands a case for each new operation. */
int exports_check(const struct request *rq)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};
	const struct mfs_fh *fh = &rq->h.node;

	if (!is_subject_to_exports(rq))
		return 0;
	switch ((enum mfs_op)rq->h.op) {
	case MFS_OP_LOOKUP:
		return check_name(rq, fh, &in, true, USE_PASS);
	case MFS_OP_PARENT:
	case MFS_OP_OPENDIR:
	case MFS_OP_READDIR:
	case MFS_OP_LIST:
	case MFS_OP_READLINK:
		return check_node(rq, fh, NULL, USE_PASS);
	case MFS_OP_EVENTS: /* 0 ends a watch */
		return rq->h.a ? check_node(rq, fh, NULL, USE_PASS) : 0;
	case MFS_OP_GETATTR:
	case MFS_OP_STATFS:
		return check_stat(rq);
	case MFS_OP_GETXATTR:
		/* On a sealed mount, this question decides about a new open. */
		if (rq->s->home && rq->s->home == server.node)
			return check_node(rq, fh, NULL, USE_PASS);
		return check_read(rq);
	case MFS_OP_LISTXATTR:
		return check_read(rq);
	case MFS_OP_ACCESS:
		return check_node(rq, fh, NULL, rq->h.a & W_OK ? USE_WRITE : USE_PASS);
	case MFS_OP_OPEN:
		return check_node(rq, fh, NULL,
				  rq->h.a & (O_ACCMODE | O_TRUNC) ? USE_WRITE : USE_READ);
	case MFS_OP_REOPEN:
		/* Only the client says that the file was open, so the present rules decide. */
		return rq->h.a & O_ACCMODE ? check_node(rq, fh, NULL, USE_WRITE) : check_read(rq);
	case MFS_OP_SETATTR:
		return check_change(rq, true);
	case MFS_OP_TMPFILE:
	case MFS_OP_SETXATTR:
	case MFS_OP_REMOVEXATTR:
		return check_node(rq, fh, NULL, USE_WRITE);
	case MFS_OP_CREATE:
	case MFS_OP_MKNOD:
	case MFS_OP_MKDIR:
	case MFS_OP_UNLINK:
	case MFS_OP_RMDIR:
		return check_name(rq, fh, &in, true, USE_WRITE);
	case MFS_OP_SYMLINK:
		return check_name(rq, fh, &in, false, USE_WRITE);
	case MFS_OP_LINK:
	case MFS_OP_RENAME:
		return check_link_or_rename(rq, &in);
	/* These act on open files, which keep the access that they were opened with. */
	case MFS_OP_RELEASE:
	case MFS_OP_READ:
	case MFS_OP_WRITE:
	case MFS_OP_PATCH:
	case MFS_OP_FSYNC:
	case MFS_OP_FALLOCATE:
	case MFS_OP_LSEEK:
	case MFS_OP_COPY:
	case MFS_OP_USES:
	case MFS_OP_GATHER:
	case MFS_OP_FLUSH:
	case MFS_OP_GETLK:
	case MFS_OP_SETLK:
	case MFS_OP_FLOCK:
	case MFS_OP_OFFER_LOCKS:
	case MFS_OP_JOIN_LOCKS:
	/* These check each path that they name or change. */
	case MFS_OP_WITNESS:
	case MFS_OP_WORK_IN:
	/* These concern only the session. */
	case MFS_OP_PING:
	case MFS_OP_CANCEL:
	case MFS_OP_FORGET:
	case MFS_OP_ANSWER:
	case MFS_OP_DELEGATE:
	case MFS_OP_RECALLED:
	case MFS_OP_RETURN:
		return 0;
	/* These are not requests of a session. */
	case MFS_OP_NONE:
	case MFS_OP_HELLO:
	case MFS_OP_END:
	case MFS_OP_RECALL:
	case MFS_OP_EVENT:
	case MFS_OP_ASK:
		break;
	}
	return -EACCES;
}
