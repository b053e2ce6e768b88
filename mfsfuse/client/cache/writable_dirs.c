/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers who has last created a file in a directory; see writable_dirs.h. */
#include "mfsfuse/client/cache/writable_dirs.h"

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/client/transport/peers.h"

void writable_dir_take(const struct call *c, const struct result *r)
{
	if (!deleg_granted(r, c->inode, MFS_GRANT_WRITABLE))
		return;
	deleg_keep(c->inode);
	LOCK_SCOPE(&c->peer->lock);
	c->inode->writer = (struct dir_writer){
		.uid = c->h.uid,
		.gid = c->h.gid,
		.generation = c->peer->deleg_generation,
		.until = c->start + TEST_NUMBER("mfs/mirror-ms", MFS_MIRROR_MS),
	};
}

bool dir_is_writable(const struct call *c)
{
	const struct dir_writer *w = &c->inode->writer;

	LOCK_SCOPE(&c->peer->lock);
	return w->uid == c->h.uid && w->gid == c->h.gid &&
	       w->generation == c->peer->deleg_generation && (uint64_t)clock_ms() < w->until;
}
