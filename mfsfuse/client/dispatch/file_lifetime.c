/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements file_lifetime.h. */
#include "mfsfuse/client/dispatch/file_lifetime.h"

#include <assert.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/cache/cached_reads.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/cache/listed_inodes.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/dispatch/closes.h"
#include "mfsfuse/client/dispatch/sending.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/lock_table.h"
#include "mfsfuse/client/inodes/write_errors.h"

bool file_add(struct file *f, struct inode *i)
{
	struct file *old = file_lock_and_find(f->peer, f->id);

	/* An earlier process opened it but died before answering the kernel. */
	if (old)
		file_free(old, false);
	if (!file_record(f, i))
		return false;
	LOCK_SCOPE(&f->peer->lock);
	return file_list(f);
}

static struct call *release_call(struct peer *p, uint64_t id)
{
	struct call *c = call_new_internal(p, MFS_OP_RELEASE, &(struct mfs_fh){0}, 0);

	if (c) {
		c->h.file = id;
		c->must_arrive = true;
	}
	return c;
}

void file_release_number(struct peer *p, uint64_t id)
{
	struct call *c = release_call(p, id);

	if (c)
		call_send(c, done_err);
}

static void put_record(struct file_rec *rec)
{
	if (rec)
		closes_end(file_handle_of(rec->id, rec));
	state_put(STATE_FILES, rec);
}

/* Frees the record: the server has received the release, or never will. */
static void done_release(struct call *c, struct result *r)
{
	struct file_rec *rec = state_at(STATE_FILES, c->off);
	_cleanup_inode_ struct inode *i = rec->flock ? inode_get(rec->inode) : NULL;

	if (i) {
		pthread_mutex_lock(&c->peer->lock);
		/* The count does not survive a restart. */
		if (i->flocks_closing)
			i->flocks_closing--;
		pthread_mutex_unlock(&c->peer->lock);
	}
	put_record(rec);
}

void file_send_release(struct peer *p, struct file_rec *rec)
{
	struct call *c = release_call(p, rec->id);

	if (!c) {
		put_record(rec);
		return;
	}
	c->off = state_number(STATE_FILES, rec);
	call_send(c, done_release);
}

void file_free(struct file *f, bool at_server)
{
	const uint64_t age = page_copies_age();

	if (f->rec)
		share_remove(SHARE_OF_FILES, f->uid);
	maps_close(f);
	first_bytes_free(f);
	listing_free(f);
	if (f->inode && !f->inode->mappable_rw && !f->inode->locks)
		page_copies_free(f->inode, age);
	if (f->inode) {
		deleg_file_closed(f);
		write_error_forget(f);
	}
	if (f->inode && f->hh.tbl) {
		pthread_mutex_lock(&f->peer->lock);
		HASH_DEL(f->peer->files, f);
		DL_DELETE(f->inode->files, f);
		lock_table_free(f);
		if (at_server && f->rec && f->rec->flock)
			f->inode->flocks_closing++;
		pthread_mutex_unlock(&f->peer->lock);
	}
	if (at_server && !f->rec) {
		file_release_number(f->peer, f->id);
	} else if (at_server) {
		assert(f->inode); /* it has a record */
		f->rec->released = true;
		file_send_release(f->peer, f->rec);
	} else {
		put_record(f->rec);
	}
	inode_put(f->inode);
	free(f);
}

/*
 * Returns true if the server does not know the file yet; the file is then freed now, or when the
 * REOPEN in flight ends. On false the caller must free it.
 */
static bool local_release(struct file *f)
{
	struct peer *p = f->peer;
	bool local, opening;

	pthread_mutex_lock(&p->lock);
	local = f->local;
	opening = f->opening;
	f->released = true;
	/* The release must reach the server after the REOPEN. */
	if (opening)
		f->rec->released = true;
	pthread_mutex_unlock(&p->lock);
	if (opening)
		return true;
	if (local) {
		FAIL_POINT("mfs/release");
		file_free(f, false);
	}
	return local;
}

void file_close(struct file *f)
{
	if (!local_release(f))
		file_free(f, true);
}

void file_unpinp(struct file **pinned)
{
	struct file *f = steal_ptr(*pinned);

	if (f)
		f->pins--;
}
