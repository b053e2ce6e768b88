/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the hashes of all names that a directory may have. See known_directories.h. */
#include "mfsfuse/client/cache/known_directories.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/wire/name_set.h"

/*
 * The server reports a local change only after the fact, so we answer only during a burst of our
 * own changes.
 */
#define BUSY_MS TEST_NUMBER("mfs/busy-ms", 10)

struct known_dir {
	uint32_t uid;
	struct nameset names;
};

void known_dir_begin(struct inode *dir, struct grant_reply r, uint32_t uid)
{
	LOCK_SCOPE(&dir->peer->lock);
	if (!grants_take_empty(&dir->grants, r))
		return;
	deleg_keep_locked(dir);
	known_dir_free(dir);
	dir->known_dir = malloc(sizeof(*dir->known_dir));
	if (dir->known_dir)
		*dir->known_dir = (struct known_dir){.uid = uid};
}

void known_dir_note(const struct call *c)
{
	if (c->inode->known_dir)
		nameset_add(&c->inode->known_dir->names, c->name);
	if (c->h.op == MFS_OP_RENAME && c->inode2->known_dir)
		nameset_add(&c->inode2->known_dir->names, call_second_name(c));
}

void known_dir_free(struct inode *dir)
{
	if (dir->known_dir)
		nameset_clear(&dir->known_dir->names);
	free(steal_ptr(dir->known_dir));
}

bool known_dir_rules_out(struct inode *dir, const char *name, uint32_t uid)
{
	const struct known_dir *k;

	LOCK_SCOPE(&dir->peer->lock);
	k = dir->known_dir;
	if (!k || !grants_hold(&dir->grants, GRANT_ALL_NAMES) || k->uid != uid ||
	    nameset_has(&k->names, name) ||
	    (uint64_t)clock_ms() > dir->peer->dir_changed_ms + BUSY_MS)
		return false;
	/* git looks for all its files before it creates the first. */
	dir->peer->dir_changed_ms = (uint64_t)clock_ms();
	return true;
}
