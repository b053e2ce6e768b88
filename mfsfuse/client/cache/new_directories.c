/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the hashes of all names that we have ever created in a new directory. See
 * new_directories.h.
 */
#include "mfsfuse/client/cache/new_directories.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/wire/name_set.h"

/*
 * The server checks for local changes before it answers one of our changes; at other times it
 * reports them only after the fact. So we answer only during a burst of our own changes, where that
 * saves time.
 */
#define BUSY_MS TEST_NUMBER("mfs/busy-ms", 10)

struct new_dir {
	uint64_t generation; /* peer->deleg_generation when it was granted */
	uint32_t uid;
	struct nameset names;
};

void new_dir_begin(struct inode *dir, uint32_t uid)
{
	deleg_keep(dir);
	LOCK_SCOPE(&dir->peer->lock);
	new_dir_free(dir);
	dir->new_dir = malloc(sizeof(*dir->new_dir));
	if (dir->new_dir)
		*dir->new_dir =
			(struct new_dir){.generation = dir->peer->deleg_generation, .uid = uid};
}

void new_dir_note(const struct call *c)
{
	if (c->inode->new_dir)
		nameset_add(&c->inode->new_dir->names, c->name);
	if (c->h.op == MFS_OP_RENAME && c->inode2->new_dir)
		nameset_add(&c->inode2->new_dir->names, call_second_name(c));
}

bool new_dir_lacks(struct inode *dir, const char *name, uint32_t uid)
{
	struct peer *p = dir->peer;
	const struct new_dir *m;

	LOCK_SCOPE(&p->lock);
	m = dir->new_dir;
	if (!m || m->generation != p->deleg_generation || m->uid != uid ||
	    (uint64_t)clock_ms() > p->dir_changed_ms + BUSY_MS || nameset_has(&m->names, name))
		return false;
	/* git looks for all its files before it creates the first. */
	p->dir_changed_ms = (uint64_t)clock_ms();
	return true;
}

void new_dir_free(struct inode *dir)
{
	if (dir->new_dir)
		nameset_clear(&dir->new_dir->names);
	free(steal_ptr(dir->new_dir));
}
