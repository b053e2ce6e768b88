/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's operations that read directories: READDIR, and LIST, which adds attributes and
 * grants.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/handles.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/session/attributes.h"

/* ------------------------------------------------------------------ names */

/*
 * Copies entries from getdents64() to @out. Returns false if one does not fit; *@pos is then its
 * offset.
 */
static bool put_entries(uint64_t *pos, const uint8_t *buf, size_t len, struct packer *out)
{
	for (size_t at = 0; at < len;) {
		const struct dirent64 *e = (const void *)(buf + at);
		struct mfs_dirent d = {
			.ino = e->d_ino,
			.off = (uint64_t)e->d_off,
			.type = e->d_type,
			.name_len = (uint16_t)strlen(e->d_name),
			.name = e->d_name,
		};

		if (!mfs_put_dirent(out, &d))
			return false;
		*pos = d.off;
		at += e->d_reclen;
	}
	return true;
}

/*
 * Reads entries from @off on. *@pos tracks the descriptor's position. Returns 1 at the end of the
 * directory, 0 if more entries may follow, or a negative errno.
 */
static int read_dir(int fd, uint64_t *pos, uint64_t off, struct packer *out)
{
	alignas(8) uint8_t buf[32768];

	if (off != *pos && lseek(fd, (off_t)off, SEEK_SET) < 0)
		return -errno;
	*pos = off;
	for (;;) {
		const ssize_t n = getdents64(fd, buf, sizeof(buf));

		if (n < 0)
			return out->len ? 0 : -errno;
		if (n == 0)
			return 1;
		if (!put_entries(pos, buf, (size_t)n, out)) {
			/* The descriptor is now past the last entry that was sent. */
			*pos = UINT64_MAX;
			return 0;
		}
		if (out->size - out->len < sizeof(buf))
			return 0;
	}
}

/* Reads a directory that the client opened under a delegation, without telling the server. */
static int read_closed_dir(struct request *rq, struct packer *out)
{
	_cleanup_fd_ int fd = request_opendir(rq);
	uint64_t pos = 0;

	return fd < 0 ? fd : read_dir(fd, &pos, rq->h.a, out);
}

static int read_open_dir(struct request *rq, struct packer *out)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	int r = request_file(rq, true, &file);

	if (r < 0)
		return r;
	LOCK_SCOPE(&file.f->lock);
	return read_dir(file.f->fd, &file.f->pos, rq->h.a, out);
}

static int read_entries(struct request *rq, struct packer *out, struct reply *rp)
{
	const int r = rq->h.file ? read_open_dir(rq, out) : read_closed_dir(rq, out);

	rp->h.a = r > 0;
	return r < 0 ? r : 0;
}

int op_readdir(struct request *rq, struct reply *rp)
{
	if (rq->h.a > INT64_MAX || rq->h.b > MFS_DATA_MAX)
		return -EINVAL;
	rp->out.size = rq->h.b;
	return read_entries(rq, &rp->out, rp);
}

/* ------------------------------------------------------------------ names with attributes */

static bool may_search(const struct request *rq, int dir)
{
	return request_become(rq) == 0 &&
	       syscall(SYS_faccessat2, dir, "", X_OK, AT_EMPTY_PATH | AT_EACCESS) == 0;
}

static uint8_t describe_entry(struct request *rq, int dir, struct mfs_listed *l, struct reply *rp)
{
	char name[MFS_NAME_MAX + 1];
	struct mfs_attr *a = &l->attr;
	_cleanup_fd_ int fd = -1;

	if (mfs_parse_name(l->entry.name, l->entry.name_len, name) < 0 ||
	    name_is_hidden(&rq->h.node, name) || !exports_can_look_up(rq, dir, name) ||
	    !grant_listed(rq, name))
		return MFS_LISTED_NAME;
	/* Do not cross a mount point: the file system mounted there may not respond. */
	fd = open_resolved(dir, name, O_PATH | O_NOFOLLOW, RESOLVE_NO_XDEV);
	if (fd < 0 || inode_describe(rq->s, dir, fd, false, a) < 0 || a->fh.kind != MFS_FH_HANDLE)
		return MFS_LISTED_NAME;
	exports_note_found(rq, fd, a);
	if (grant_stat(rq, fd, a, rp))
		return MFS_LISTED_STAT;
	/* Only a lookup tells who may use a fifo or a socket. */
	return S_ISFIFO(a->mode) || S_ISSOCK(a->mode) ? MFS_LISTED_NAME : MFS_LISTED_ATTR;
}

int op_list(struct request *rq, struct reply *rp)
{
	_cleanup_inode_fd_ struct inode_fd dir = INODE_FD_NULL;
	_cleanup_free_ uint8_t *names = NULL;
	struct mfs_listed l;
	struct packer out;
	struct unpacker in;
	bool granted;
	int r;

	if (rq->h.a > INT64_MAX || rq->h.b > MFS_LIST_MAX)
		return -EINVAL;
	names = malloc(MFS_LIST_MAX);
	if (!names)
		return -ENOMEM;
	granted = inode_fd_open_real(rq->s, &rq->h.node, -ENOENT, &dir) == 0 &&
		  grant_listing(rq, dir.fd, rp) && may_search(rq, dir.fd);
	out = packer_on(names, rq->h.b);
	r = read_entries(rq, &out, rp);
	in = (struct unpacker){.data = names, .len = out.len};
	while (r == 0 && mfs_get_dirent(&in, &l.entry) > 0) {
		l.kind = granted ? describe_entry(rq, dir.fd, &l, rp) : MFS_LISTED_NAME;
		mfs_put_listed(&rp->out, &l);
	}
	return r;
}
