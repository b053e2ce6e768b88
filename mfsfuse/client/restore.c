/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Rebuilds open files and calls from the saved state; see restore.h. */
#include "mfsfuse/client/restore.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/file_lifetime.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/inodes/unsynced.h"
#include "mfsfuse/client/session/thread.h"
#include "mfsfuse/client/write_back/queue.h"

static void restore_entry(struct write_rec *rec)
{
	_cleanup_inode_ struct inode *i = inode_get(rec->inode);
	struct call *c = NULL;
	const struct file *f;
	struct mfs_hdr h;

	if (i && i->peer && mfs_hdr_unpack(rec->frame, &h) == 0 && h.len <= MFS_DATA_MAX)
		c = call_new(NULL, MFS_OP_WRITE, i, h.len);
	if (!c) {
		log_err("Cannot resend a write that an earlier mosix-mfs reported as done; its "
			"data may be lost");
		state_put(STATE_WRITES, rec);
		return;
	}
	c->h = h;
	c->h.flags |= MFS_FLAG_RESENT;
	c->frame.was_sent = true;
	c->size = h.len;
	pack_raw(&c->out, rec->frame + MFS_HDR_SIZE, h.len);
	c->rec = rec;
	f = file_lock_and_find(c->peer, h.file);
	if (f)
		closes_begin_write(rec->id, f->rec->job, c);
	queue_restore(c);
	call_send(c, done_err);
}

static int compare_ids(const void *a, const void *b)
{
	const struct write_rec *const *x = a, *const *y = b;

	return (*x)->id<(*y)->id ? -1 : (*x)->id>(*y)->id;
}

static void restore_entries(void)
{
	struct write_rec *list[STATE_WRITES_MAX] = {NULL}, *rec;
	size_t count = 0;

	for (uint64_t n = 0; (rec = state_at(STATE_WRITES, n)); n++) {
		if (rec->id)
			list[count++] = rec;
	}
	qsort(list, count, sizeof(*list), compare_ids);
	for (size_t n = 0; n < count; n++)
		restore_entry(list[n]);
}

static int restore_file(void *data)
{
	struct file_rec *rec = data;
	struct inode *i;
	struct file *f;

	if (rec->released)
		return 0;
	rec->file = NULL; /* it points into the earlier process */
	f = calloc(1, sizeof(*f));
	if (!f)
		return -ENOMEM;
	i = inode_get(rec->inode);
	if (!i || !i->peer || peer_record(i->peer) != rec->peer) {
		inode_put(i);
		free(f);
		return -EINVAL;
	}
	f->id = rec->id;
	f->inode = i;
	f->peer = i->peer;
	f->flags = rec->flags;
	f->uid = rec->uid;
	f->gid = rec->gid;
	f->dir = rec->dir;
	f->role = rec->role;
	f->local = rec->local;
	f->flushed = f->uid && (f->flags & O_ACCMODE) == O_RDONLY; /* it may get no FLUSH */
	f->rec = rec;
	rec->file = f;
	share_add(SHARE_OF_FILES, f->uid);
	unsynced_open(f);
	file_count_open(f);
	if (rec->write_error)
		i->has_write_error = true;
	if (!f->dir)
		maps_restore(f);
	if (rec->flock)
		closes_expect(f);
	return file_list(f) ? 0 : -ENOMEM;
}

static int restore_released(void *data)
{
	struct file_rec *rec = data;
	struct peer *p = rec->released ? peer_by_record(rec->peer) : NULL;

	if (p)
		file_send_release(p, rec);
	return 0;
}

/* Connects last, when everything that must be reopened has been restored. */
int files_restore(void)
{
	const int r = state_each(STATE_FILES, restore_file);

	state_each(STATE_LOCKS, lock_table_restore);
	peers_hold_connections(true);
	restore_entries();
	state_each(STATE_FILES, restore_released);
	peers_hold_connections(false);
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p)) {
		LOCK_SCOPE(&p->lock);
		if (p->files)
			peer_want(p);
	}
	return r;
}
