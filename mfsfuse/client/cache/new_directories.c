/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the hashes of all names that we have ever made there. */
#include "mfsfuse/client/cache/new_directories.h"

#include <stdlib.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/wire/name_set.h"

/* The server takes in local changes before it answers one of ours, and later tells them only after
 * the fact. So we answer only in the midst of our own changes, where that saves time. */
#define BUSY_MS TEST_NUMBER("mfs/busy-ms", 10)

struct made {
	uint64_t life; /* of the peer's delegations */
	uint32_t uid;
	struct nameset names;
};

void made_begin(struct inode *dir, uint32_t uid)
{
	deleg_keep(dir);
	pthread_mutex_lock(&dir->peer->lock);
	made_free(dir);
	dir->made = malloc(sizeof(*dir->made));
	if (dir->made)
		*dir->made = (struct made){.life = dir->peer->deleg_life, .uid = uid};
	pthread_mutex_unlock(&dir->peer->lock);
}

void made_note(const struct call *c)
{
	if (c->inode->made)
		nameset_add(&c->inode->made->names, c->name);
	if (c->h.op == MFS_OP_RENAME && c->inode2->made)
		nameset_add(&c->inode2->made->names, call_second_name(c));
}

bool made_lacks(struct inode *dir, const char *name, uint32_t uid)
{
	struct peer *p = dir->peer;
	const struct made *m;
	bool lacks;

	pthread_mutex_lock(&p->lock);
	m = dir->made;
	lacks = m && m->life == p->deleg_life && m->uid == uid &&
		cli_now_ms() <= p->changed_ms + BUSY_MS && !nameset_has(&m->names, name);
	pthread_mutex_unlock(&p->lock);
	return lacks;
}

void made_free(struct inode *dir)
{
	if (dir->made)
		nameset_clear(&dir->made->names);
	free(steal_ptr(dir->made));
}
