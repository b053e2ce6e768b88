/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tracks attribute grants, and invalidates the kernel's attributes when a grant ends without a
 * recall. See cached_attributes.h.
 */
#include "mfsfuse/client/cache/cached_attributes.h"

#include <assert.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/inodes/attributes.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/inodes/kernel_cache.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/transport/peers.h"

uint64_t attr_cache_ms(void)
{
	return TEST_NUMBER("mfs/stat-seconds", MFS_STAT_SECONDS) * UINT64_C(1000);
}

static bool attr_cache_is_granted(const struct inode *i)
{
	return i->peer->deleg_on && i->stat_grant.generation == i->peer->deleg_generation + 1;
}

/* Needs the peer's lock. */
static void attr_cache_begin(struct inode *i, const struct mfs_attr *a)
{
	if (!attr_cache_is_granted(i))
		i->stat_grant = (struct attr_grant){.generation = i->peer->deleg_generation + 1,
						    .opens = i->stat_grant.opens};
	i->grant_attr = *a;
	i->kernel_caches = i->rec->kernel_caches = true;
}

void attr_cache_take(struct inode *i, const struct mfs_attr *a, uint64_t asked_ms)
{
	const uint64_t until = asked_ms + attr_cache_ms();

	LOCK_SCOPE(&i->peer->lock);
	attr_cache_begin(i, a);
	i->stat_grant.until = until;
	i->stat_grant.no_xattrs = a->flags & MFS_ATTR_NO_XATTRS;
}

double attr_cache_seconds(const struct inode *i)
{
	const uint64_t now = (uint64_t)clock_ms();

	if (!attr_cache_is_granted(i))
		return 0.0;
	if (i->stat_grant.while_open)
		return (double)attr_cache_ms() / 1000;
	return i->stat_grant.opens || now >= i->stat_grant.until
		       ? 0.0
		       : (double)(i->stat_grant.until - now) / 1000;
}

bool attr_cache_has_no_xattrs(struct inode *i)
{
	LOCK_SCOPE(&i->peer->lock);
	return attr_cache_is_granted(i) && i->stat_grant.no_xattrs &&
	       (uint64_t)clock_ms() < i->stat_grant.until;
}

/* ------------------------------------------------------------------ open files */

/*
 * Compares the versions because a local process at the server may have just written the file, and
 * the recall may still be in flight.
 */
void attr_cache_opened(struct file *f, const struct mfs_attr *a, uint64_t grants)
{
	struct inode *i = f->inode;
	bool leased = grants & (MFS_GRANT_FILE | MFS_GRANT_WHILE_OPEN), drop;

	pthread_mutex_lock(&f->peer->lock);
	leased |= attr_cache_is_granted(i) && i->stat_grant.while_open;
	drop = i->stat_grant.generation &&
	       (!leased || !stamp_is_same_version(stamp_of(a), stamp_of(&i->grant_attr)));
	if (drop)
		i->stat_grant.generation = 0;
	if (grants & MFS_GRANT_WHILE_OPEN) {
		attr_cache_begin(i, a);
		i->stat_grant.while_open = f->id;
		i->stat_grant.renew_on_release = grants & MFS_GRANT_STAT;
	}
	pthread_mutex_unlock(&f->peer->lock);
	if (drop)
		kernel_drop_attr(i);
}

void attr_cache_close(struct file *f)
{
	struct attr_grant *s = &f->inode->stat_grant;
	bool drop = false;

	pthread_mutex_lock(&f->peer->lock);
	assert(s->opens);
	s->opens--;
	if (s->generation && s->while_open == f->id) {
		s->while_open = 0;
		s->until = (uint64_t)clock_ms() + attr_cache_ms();
		drop = !s->renew_on_release || s->opens;
	}
	if (drop)
		s->generation = 0;
	pthread_mutex_unlock(&f->peer->lock);
	if (drop)
		kernel_drop_attr(f->inode);
}
