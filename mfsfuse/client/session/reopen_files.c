/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Restores open files at the server when mosix-mfs has reconnected. After a restart of the server,
 * it reopens all files under their old numbers and retakes the locks that local processes believe
 * they hold. After any other interruption, it opens only the files that the server never knew
 * (dispatch/local_opens.h), because their delegations have ended.
 */
#include "mfsfuse/client/session/reopen_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/recover_inodes.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/transport/connect.h"
#include "mfsfuse/client/transport/outbox.h"

/* A snapshot of an open file, which may be closed while it is being reopened. */
struct file_snapshot {
	uint64_t id, job;
	int flags, flock;
	uint32_t uid, gid;
	struct inode *inode;
	struct held_lock *locks;
	size_t lock_count;
};

struct snapshot_list {
	struct file_snapshot *v;
	size_t count;
};

static void snapshot_list_done(struct snapshot_list *l)
{
	for (size_t i = 0; i < l->count; i++) {
		inode_put(l->v[i].inode);
		free(l->v[i].locks);
	}
	free(l->v);
}

static int copy_locks(const struct file *f, struct file_snapshot *a)
{
	const struct held_lock *h;
	size_t n = 0;

	LL_COUNT(f->locks, h, n);
	if (!n)
		return 0;
	a->locks = calloc(n, sizeof(*a->locks));
	if (!a->locks)
		return -ENOMEM;
	LL_FOREACH (f->locks, h)
		a->locks[a->lock_count++] = *h;
	return 0;
}

static int copy_files(struct peer *p, struct snapshot_list *ret)
{
	struct file *f, *next;

	LOCK_SCOPE(&p->lock);
	ret->v = calloc(HASH_COUNT(p->files) + 1, sizeof(*ret->v));
	if (!ret->v)
		return -ENOMEM;
	HASH_ITER (hh, p->files, f, next) {
		struct file_snapshot *a;

		if (f->released || (!p->needs_reopen && !f->local))
			continue;
		a = &ret->v[ret->count++];
		a->id = f->id;
		a->job = f->rec->job;
		a->flags = f->flags;
		a->uid = f->uid;
		a->gid = f->gid;
		a->flock = f->rec->flock;
		inode_ref(f->inode);
		a->inode = f->inode;
		if (copy_locks(f, a) < 0)
			return -ENOMEM;
	}
	return 0;
}

/* Records the result of reopening a file: the server knows it now, or never will. */
static void set_reopen_result(struct peer *p, uint64_t id, int err)
{
	struct file *f;
	bool closed;

	pthread_mutex_lock(&p->lock);
	f = file_find(p, id);
	closed = !f || f->released;
	if (!closed) {
		f->err = err;
		f->local = false;
		f->rec->local = false;
	}
	pthread_mutex_unlock(&p->lock);
	/* The file was closed meanwhile, by a thread that assumed the server did not know it. */
	if (closed)
		file_release_number(p, id);
}

/* ------------------------------------------------------------------ calls */

struct sync_link {
	struct stream *s;
	int err; /* negative errno once the connection has broken */
};

/* Returns the server's result as 0 or a negative errno, or w->err if no reply came. */
static int call_server(struct sync_link *w, struct mfs_hdr *h, const struct packer *out,
		       uint8_t *body, size_t room)
{
	struct mfs_hdr reply;
	int r;

	if (w->err < 0)
		return w->err;
	h->xid = xid_next();
	r = call_sync(w->s, h, out, &reply, body, room);
	if (r < 0) {
		w->err = r;
		return r;
	}
	return -(int)reply.err;
}

static int lookup_sync(void *data, const struct inode *dir, const char *name, uint32_t uid,
		       struct mfs_attr *ret)
{
	uint8_t body[MFS_ATTR_SIZE], text[MFS_NAME_MAX];
	struct mfs_hdr h = {.op = MFS_OP_LOOKUP, .uid = uid, .node = dir->fh};
	struct packer out = packer_on(text, sizeof(text));
	struct unpacker in = {.data = body, .len = sizeof(body)};
	int r;

	pack_raw(&out, name, strlen(name));
	r = call_server(data, &h, &out, body, sizeof(body));
	if (r == 0)
		attr_get(dir->peer, &in, ret);
	return r == 0 && in.failed ? -EIO : r;
}

static int reopen(struct sync_link *w, const struct file_snapshot *a)
{
	const struct packer none = {.len = 0};
	struct mfs_hdr h = {
		.op = MFS_OP_REOPEN,
		.uid = a->uid,
		.gid = a->gid,
		.node = a->inode->fh,
		.file = a->id,
		.a = (uint64_t)a->flags,
		.b = (uint64_t)clock_ms() - a->inode->peer->down_since,
		.c = maps_are_refused(a->inode) ? MFS_MAP_REFUSED : MFS_MAP_UNCHECKED,
	};
	uint8_t body[MFS_ATTR_SIZE];
	int r = call_server(w, &h, &none, body, sizeof(body));

	/* The server has lost the inode's pin, or the path that it needs to check its exports. */
	if (r == -ESTALE && recover_inode(a->inode, lookup_sync, w))
		r = call_server(w, &h, &none, body, sizeof(body));
	/* The last attempt may have reopened the file before its connection broke. */
	return r == -EEXIST ? 0 : r;
}

static int retake_locks(struct sync_link *w, const struct file_snapshot *a)
{
	uint8_t text[64], body[64];
	int r = 0;

	for (size_t i = 0; i < a->lock_count && r == 0; i++) {
		const struct held_lock *l = &a->locks[i];
		struct packer out = packer_on(text, sizeof(text));
		struct mfs_hdr h = {
			.op = MFS_OP_SETLK,
			.flags = MFS_FLAG_RETAKE,
			.uid = a->uid,
			.gid = a->gid,
			.node = a->inode->fh,
			.file = a->id,
			.a = l->owner,
		};

		mfs_put_lock(&out, &(struct mfs_lock){
					   .type = l->type,
					   .start = l->start,
					   .len = l->end == UINT64_MAX ? 0 : l->end - l->start,
				   });
		r = call_server(w, &h, &out, body, sizeof(body));
	}
	if (r == 0 && a->flock) {
		const struct packer none = {.len = 0};
		struct mfs_hdr h = {.op = MFS_OP_FLOCK,
				    .flags = MFS_FLAG_RETAKE,
				    .file = a->id,
				    .a = (uint64_t)a->flock};

		r = call_server(w, &h, &none, body, sizeof(body));
	}
	return r;
}

static void report_locks(const struct file_snapshot *a)
{
	if (a->flock || a->lock_count)
		lock_notices_lost(a->job, a->inode);
}

int reopen_files(struct peer *p, struct stream *s)
{
	_cleanup_(snapshot_list_done) struct snapshot_list list = {0};
	struct sync_link w = {.s = s};
	size_t lost = 0;
	int r = copy_files(p, &list);

	if (r < 0)
		return r;
	for (size_t i = 0; p->has_lost_locks && i < list.count; i++)
		report_locks(&list.v[i]);
	if (list.count)
		FAIL_POINT("mfs/reopen");
	for (size_t i = 0; i < list.count; i++) {
		const struct file_snapshot *a = &list.v[i];

		r = reopen(&w, a);
		if (r == 0 && retake_locks(&w, a) < 0)
			r = -EIO; /* others may have changed what the lock protects */
		if (w.err < 0)
			return w.err;
		if (r < 0 && !p->has_lost_locks)
			report_locks(a);
		lost += r < 0;
		set_reopen_result(p, a->id, r == 0 ? 0 : r == -EIO ? EIO : ESTALE);
	}
	if (list.count && p->needs_reopen)
		log_info("node %u: %zu files opened again, %zu lost", p->number, list.count - lost,
			 lost);
	return 0;
}
