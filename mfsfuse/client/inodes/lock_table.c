/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps each open file's list of record locks, splitting and trimming ranges as POSIX does. See
 * lock_table.h.
 */
#include "mfsfuse/client/inodes/lock_table.h"

#include <fcntl.h>
#include <signal.h>
#include <utlist.h>

#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/base/user_shares.h"
#include "mfsfuse/client/inodes/lock_notices.h"

static uint64_t end_of(uint64_t start, uint64_t len)
{
	return len && len < UINT64_MAX - start ? start + len : UINT64_MAX;
}

static bool add_lock(struct file *f, const struct held_lock *h)
{
	struct held_lock *n = state_take(STATE_LOCKS);

	if (!n)
		return false;
	*n = *h;
	n->file = f->id;
	n->record = state_number(STATE_FILES, f->rec);
	lock_notices_watch(f);
	LL_PREPEND(f->locks, n);
	share_add(SHARE_OF_LOCKS, f->uid);
	return true;
}

static void remove_lock(struct file *f, struct held_lock *h)
{
	LL_DELETE(f->locks, h);
	state_put(STATE_LOCKS, h);
	share_remove(SHARE_OF_LOCKS, f->uid);
}

/* Removes [start, end) from the locks of @owner. */
static void cut_range(struct file *f, uint64_t owner, uint64_t start, uint64_t end)
{
	struct held_lock *h, *next;

	LL_FOREACH_SAFE (f->locks, h, next) {
		if (h->owner != owner || h->end <= start || h->start >= end)
			continue;
		if (h->start < start && h->end > end) {
			struct held_lock rest = *h;

			rest.start = end;
			h->end = add_lock(f, &rest) ? start : h->end;
		} else if (h->start < start) {
			h->end = start;
		} else if (h->end > end) {
			h->start = end;
		} else {
			remove_lock(f, h);
		}
	}
}

void lock_table_set(struct file *f, uint64_t owner, const struct mfs_lock *l)
{
	struct held_lock h = {
		.owner = owner,
		.type = l->type,
		.pid = l->pid,
		.start = l->start,
		.end = end_of(l->start, l->len),
	};
	struct peer *p = f->peer;
	struct file *other, *next;

	/* A process may lock through one descriptor and unlock through another. */
	HASH_ITER (hh, p->files, other, next) {
		if (other->inode == f->inode && other->locks)
			cut_range(other, owner, h.start, h.end);
	}
	if (l->type != F_UNLCK)
		add_lock(f, &h);
}

bool lock_table_has_exclusive(const struct file *f, uint64_t owner)
{
	const struct file *other;
	const struct held_lock *h;

	for (other = f->peer->files; other; other = other->hh.next) {
		LL_FOREACH (other->inode == f->inode ? other->locks : NULL, h) {
			if (h->owner == owner && h->type == F_WRLCK)
				return true;
		}
	}
	return false;
}

uint32_t lock_table_type(const struct inode *i, uint64_t owner, uint64_t start, uint64_t *end)
{
	const struct file *f;
	const struct held_lock *h;

	for (f = i->peer->files; f; f = f->hh.next) {
		LL_FOREACH (f->inode == i ? f->locks : NULL, h) {
			if (h->owner != owner || h->end <= start || h->start >= *end)
				continue;
			if (h->start > start) {
				*end = h->start;
				continue;
			}
			*end = h->end < *end ? h->end : *end;
			return h->type;
		}
	}
	return F_UNLCK;
}

uint32_t lock_table_holder(const struct inode *i, uint64_t owner, uint32_t type, uint64_t offset)
{
	const struct held_lock *h;

	for (const struct file *f = i->peer->files; f; f = f->hh.next) {
		LL_FOREACH (f->inode == i ? f->locks : NULL, h) {
			if (h->owner != owner && h->type == type && h->start <= offset &&
			    offset < h->end)
				return h->pid;
		}
	}
	return 0;
}

uint64_t lock_table_file_owner(const struct file *f, pid_t closer)
{
	const struct held_lock *h;

	/* Signal 0 only tests whether the thread belongs to the process. */
	LL_FOREACH (f->locks, h) {
		if (tgkill((pid_t)h->pid, closer, 0) == 0)
			return h->owner;
	}
	return 0;
}

void lock_table_drop_owner(struct file *f, uint64_t owner)
{
	lock_table_set(f, owner, &(struct mfs_lock){.type = F_UNLCK});
}

void lock_table_free(struct file *f)
{
	struct held_lock *h, *next;

	LL_FOREACH_SAFE (f->locks, h, next)
		remove_lock(f, h);
}

int lock_table_restore(void *rec)
{
	struct held_lock *h = rec;
	const struct file_rec *f = state_at(STATE_FILES, h->record);

	if (f && f->id == h->file && !f->released && f->file) {
		lock_notices_watch(f->file);
		LL_PREPEND(f->file->locks, h);
		share_add(SHARE_OF_LOCKS, f->file->uid);
	} else {
		state_put(STATE_LOCKS, h);
	}
	return 0;
}

bool lock_table_has_any(const struct inode *i)
{
	for (const struct file *f = i->files; f; f = f->next)
		if (f->locks || f->rec->flock)
			return true;
	return false;
}
