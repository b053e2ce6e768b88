/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the grant, and has the kernel drop the attributes where it ends without a recall. */
#include "mfsfuse/client/cache/cached_attributes.h"

#include "common/fail_point.h"
#include "mfsfuse/client/cache/delegations.h"

uint64_t stat_ms(void)
{
	return TEST_NUMBER("mfs/stat-seconds", MFS_STAT_SECONDS) * UINT64_C(1000);
}

static bool stat_is_granted(const struct inode *i)
{
	return i->peer->deleg_on && i->stat.life == i->peer->deleg_life + 1;
}

/* With the peer's lock. */
static void stat_begin(struct inode *i, const struct mfs_attr *a)
{
	if (!stat_is_granted(i))
		i->stat =
			(struct kept_stat){.life = i->peer->deleg_life + 1, .opens = i->stat.opens};
	i->held_attr = *a;
	i->keeps = i->rec->keeps = true;
}

void stat_take(struct inode *i, const struct mfs_attr *a, uint64_t asked_ms)
{
	const uint64_t until = asked_ms + stat_ms();

	pthread_mutex_lock(&i->peer->lock);
	stat_begin(i, a);
	i->stat.until = until;
	i->stat.no_xattrs = a->flags & MFS_ATTR_NO_XATTRS;
	pthread_mutex_unlock(&i->peer->lock);
}

double stat_seconds(const struct inode *i)
{
	const uint64_t now = cli_now_ms();

	if (!stat_is_granted(i))
		return 0.0;
	if (i->stat.while_open)
		return (double)stat_ms() / 1000;
	return i->stat.opens || now >= i->stat.until ? 0.0 : (double)(i->stat.until - now) / 1000;
}

bool stat_has_no_xattrs(struct inode *i)
{
	bool none;

	pthread_mutex_lock(&i->peer->lock);
	none = stat_is_granted(i) && i->stat.no_xattrs && cli_now_ms() < i->stat.until;
	pthread_mutex_unlock(&i->peer->lock);
	return none;
}

/* ------------------------------------------------------------------ open files */

static void drop_attributes(const struct inode *i)
{
	fuse_lowlevel_notify_inval_inode(cli.se, i->id, -1, 0);
}

void stat_open(struct file *f)
{
	pthread_mutex_lock(&f->peer->lock);
	f->inode->stat.opens++;
	pthread_mutex_unlock(&f->peer->lock);
}

static bool is_same_version(const struct mfs_attr *a, const struct mfs_attr *b)
{
	return a->size == b->size && a->mtime == b->mtime && a->mtime_ns == b->mtime_ns &&
	       a->ctime == b->ctime && a->ctime_ns == b->ctime_ns;
}

/* A local process may have written the file just before, and the recall may still be on its way. */
void stat_opened(struct file *f, const struct mfs_attr *a, uint64_t grants)
{
	struct inode *i = f->inode;
	bool leased = grants & (MFS_GRANT_FILE | MFS_GRANT_WHILE_OPEN), drop;

	pthread_mutex_lock(&f->peer->lock);
	leased |= stat_is_granted(i) && i->stat.while_open;
	drop = i->stat.life && (!leased || !is_same_version(a, &i->held_attr));
	if (drop)
		i->stat.life = 0;
	if (grants & MFS_GRANT_WHILE_OPEN) {
		stat_begin(i, a);
		i->stat.while_open = f->id;
		i->stat.lasts = grants & MFS_GRANT_STAT;
	}
	pthread_mutex_unlock(&f->peer->lock);
	if (drop)
		drop_attributes(i);
}

void stat_close(struct file *f)
{
	struct kept_stat *s = &f->inode->stat;
	bool drop = false;

	pthread_mutex_lock(&f->peer->lock);
	s->opens--;
	if (s->life && s->while_open == f->id) {
		s->while_open = 0;
		s->until = cli_now_ms() + stat_ms();
		drop = !s->lasts || s->opens;
	}
	if (drop)
		s->life = 0;
	pthread_mutex_unlock(&f->peer->lock);
	if (drop)
		drop_attributes(f->inode);
}
