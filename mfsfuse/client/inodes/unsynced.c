/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts each inode's changes, and how many of them are known to be on disk. See unsynced.h. */
#include "mfsfuse/client/inodes/unsynced.h"

#include <fcntl.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "mfsfuse/client/inodes/calls.h"

/*
 * Changes older than this count as on disk. Kernels write back after half a minute, or later when
 * the disk is busy.
 */
#define WRITTEN_MS 300000u

static void count_change(struct inode *i)
{
	if (!i)
		return;
	atomic_store(&i->unsynced.changed_at, (uint64_t)clock_ms());
	atomic_fetch_add(&i->unsynced.changes, 1);
}

void unsynced_note(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_LINK:
	case MFS_OP_RENAME:
		count_change(c->inode2);
		count_change(c->inode);
		break;
	case MFS_OP_SETATTR:
	case MFS_OP_MKNOD:
	case MFS_OP_MKDIR:
	case MFS_OP_SYMLINK:
	case MFS_OP_UNLINK:
	case MFS_OP_RMDIR:
	case MFS_OP_CREATE:
	case MFS_OP_WRITE:
	case MFS_OP_FALLOCATE:
	case MFS_OP_COPY:
	case MFS_OP_PATCH:
	case MFS_OP_SETXATTR:
	case MFS_OP_REMOVEXATTR:
		count_change(c->inode);
		break;
	default:
		break;
	}
}

static void count_loss(struct inode *i)
{
	struct unsynced *u = &i->unsynced;
	const uint64_t changes = atomic_load(&u->changes);

	if (atomic_exchange(&u->synced, changes) != changes &&
	    atomic_load(&u->changed_at) + TEST_NUMBER("mfs/written-ms", WRITTEN_MS) >=
		    i->peer->down_since)
		atomic_fetch_add(&u->losses, 1);
}

void unsynced_lost(struct peer *p)
{
	log_warn("node %u went down without writing its files to disk; fsync() will fail on "
		 "recently changed files",
		 p->number);
	inodes_each(p, count_loss);
}

/*
 * A file that is open for writing counts as changed: the job may have written it before it moved
 * here, or through an earlier mosix-mfs.
 */
void unsynced_open(struct file *f)
{
	f->reported_losses = atomic_load(&f->inode->unsynced.reported);
	if ((f->flags & O_ACCMODE) != O_RDONLY)
		count_change(f->inode);
}

uint64_t unsynced_count(struct inode *i)
{
	return atomic_load(&i->unsynced.changes);
}

bool unsynced_confirm(struct file *f, uint64_t count)
{
	struct unsynced *u = &f->inode->unsynced;
	const unsigned int losses = atomic_load(&u->losses);

	if (atomic_load(&u->synced) < count)
		atomic_store(&u->synced, count);
	if (f->reported_losses == losses)
		return true;
	f->reported_losses = losses;
	atomic_store(&u->reported, losses);
	return false;
}
