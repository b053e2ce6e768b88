/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remembers the last changes of names that jobs have made; see short_threads.h. */
#include "mfsfuse/server/tracker/short_threads.h"

#include "common/array.h"
#include "common/hash.h"
#include "mfsfuse/server/tracker/authors.h"
#include "mfsfuse/server/tracker/local_files.h"
#include "mfsfuse/wire/hash_table.h"

#define CHANGES_MAX 65536u

struct change {
	uint64_t hash, mask;
	uint32_t job;
	unsigned int round;
	UT_hash_handle hh;
};

static struct change *changes;
static unsigned int this_round;

static uint64_t hash_event(const struct change_event *e)
{
	const struct change_object *const all[] = {&e->self, &e->dir, &e->new_dir};
	uint64_t hash = HASH_START;

	for (size_t i = 0; i < ARRAY_SIZE(all); i++) {
		if (all[i]->known)
			hash = hash_more(hash, &all[i]->key, sizeof(all[i]->key));
		if (all[i]->name)
			hash = hash_more(hash, all[i]->name, strlen(all[i]->name));
	}
	return hash;
}

static struct change *find_change(uint64_t hash)
{
	struct change *c;

	HASH_FIND(hh, changes, &hash, sizeof(hash), c);
	return c;
}

static void note_change(const struct change_event *e, void *unused)
{
	const uint32_t job = authors_find(e->tid);
	const uint64_t hash = hash_event(e);
	struct change *c = find_change(hash);

	if (!authors_has_queue(job))
		return;
	if (!c && HASH_COUNT(changes) < CHANGES_MAX)
		HASH_ADD_NEW(changes, hash, hash, c);
	if (!c)
		return;
	c->mask |= e->mask;
	c->job = job;
	c->round = this_round;
}

uint32_t short_threads_find(struct change_queue *queue, const struct change_event *e)
{
	const struct change *c;

	if (!(e->mask & TRACKER_NAME_EVENTS))
		return AUTHORS_UNKNOWN;
	change_queue_read(queue, note_change, NULL);
	c = find_change(hash_event(e));
	return c && c->mask & e->mask & TRACKER_NAME_EVENTS ? c->job : AUTHORS_UNKNOWN;
}

void short_threads_expire(struct change_queue *queue)
{
	struct change *c, *next;

	HASH_ITER (hh, changes, c, next) {
		if (c->round != this_round) {
			HASH_DEL(changes, c);
			free(c);
		}
	}
	this_round++;
	change_queue_read(queue, note_change, NULL);
}
