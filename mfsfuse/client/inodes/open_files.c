/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the table of open files; see open_files.h. */
#include "mfsfuse/client/inodes/open_files.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/transport/outbox.h"

/*
 * A file takes the number of the request that opens it, so a request that is resent to the next
 * process names the same file.
 */
struct file *file_new(fuse_req_t req, struct inode *i, int flags, bool dir)
{
	struct file *f = calloc(1, sizeof(*f));

	if (!f)
		return NULL;
	f->id = req ? request_number() : xid_next();
	f->peer = i->peer;
	f->flags = flags;
	f->dir = dir;
	if (!req)
		return f;
	f->uid = fuse_req_ctx(req)->uid;
	f->gid = fuse_req_ctx(req)->gid;
	f->job = dir ? 0 : caller_job(fuse_req_ctx(req)->pid);
	return f;
}

static void fill_record(struct file *f)
{
	f->rec->file = f;
	f->rec->inode = f->inode->id;
	f->rec->flags = f->flags;
	f->rec->uid = f->uid;
	f->rec->gid = f->gid;
	f->rec->peer = peer_record(f->peer);
	f->rec->job = f->job;
	f->rec->dir = f->dir;
	f->rec->role = f->role;
	f->rec->local = f->local;
	f->rec->id = f->id;
}

struct file *file_find(struct peer *p, uint64_t id)
{
	struct file *f = NULL;

	HASH_FIND(hh, p->files, &id, sizeof(id), f);
	return f;
}

struct file *file_lock_and_find(struct peer *p, uint64_t id)
{
	LOCK_SCOPE(&p->lock);
	return file_find(p, id);
}

void file_count_open(struct file *f)
{
	LOCK_SCOPE(&f->peer->lock);
	grants_count_open(&f->inode->grants);
}

bool file_record(struct file *f, struct inode *i)
{
	inode_ref(i);
	f->inode = i;
	unsynced_open(f);
	file_count_open(f);
	f->rec = share_is_used_up(SHARE_OF_FILES, f->uid, 1) ? NULL : state_take(STATE_FILES);
	if (!f->rec)
		return false;
	share_add(SHARE_OF_FILES, f->uid);
	fill_record(f);
	return true;
}

bool file_list(struct file *f)
{
	HASH_ADD(hh, f->peer->files, id, sizeof(f->id), f);
	if (f->hh.tbl)
		DL_APPEND(f->inode->files, f);
	return f->hh.tbl;
}

/*
 * The handle has the record's index and part of the file's number, so that a later file in the same
 * record is not mistaken for this one.
 */
uint64_t file_handle_of(uint64_t id, const struct file_rec *rec)
{
	return (id >> 1) << 32 | (uint32_t)(state_number(STATE_FILES, rec) + 1);
}

uint64_t file_handle(const struct file *f)
{
	return file_handle_of(f->id, f->rec);
}

static struct file *file_by_handle(uint64_t handle)
{
	const uint32_t number = (uint32_t)handle;
	const struct file_rec *rec = number ? state_at(STATE_FILES, number - 1) : NULL;

	if (!rec || rec->released || !rec->id || (uint32_t)(rec->id >> 1) != handle >> 32)
		return NULL;
	return rec->file;
}

struct file *file_of(const struct fuse_file_info *fi)
{
	return fi ? file_by_handle(fi->fh) : NULL;
}

uint64_t file_hint(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	for (const struct file *f = i->files; f; f = f->next) {
		if (!f->dir && !f->err && !f->local)
			return f->id;
	}
	return 0;
}

bool file_is_local(const struct file *f)
{
	LOCK_SCOPE(&f->peer->lock);
	return f->local;
}
