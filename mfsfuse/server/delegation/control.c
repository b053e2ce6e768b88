/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes deleg.lock for the rest of the server: barriers, upgrades and questions (delegations.h). */
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/polling.h"

uint64_t deleg_barrier_begin(void)
{
	if (!deleg.is_available)
		return 0;
	LOCK_SCOPE(&deleg.lock);
	local_changes_drain();
	mount_changes_check();
	return deleg.recalls ? deleg.age : 0;
}

bool deleg_barrier_is_done(uint64_t mark)
{
	LOCK_SCOPE(&deleg.lock);
	return !deleg.recalls || deleg.recalls->number > mark;
}

void deleg_barrier_notify(int fd)
{
	LOCK_SCOPE(&deleg.lock);
	deleg.wake_fd = fd;
}

uint64_t deleg_round_begin(void)
{
	LOCK_SCOPE(&deleg.lock);
	return polling_begin_round();
}

bool deleg_round_end(uint64_t round, bool is_overdue)
{
	LOCK_SCOPE(&deleg.lock);
	return polling_end_round(round, is_overdue);
}

void deleg_recall_access(void)
{
	LOCK_SCOPE(&deleg.lock);
	objects_recall(false);
}

bool deleg_may_have_open(struct session *s, const struct mfs_fh *fh)
{
	const struct hold *h;

	LOCK_SCOPE(&deleg.lock);
	h = hold_find(s, fh);
	return h && (h->contents || h->o->dir);
}

struct deleg_counts deleg_count(const struct session *s)
{
	LOCK_SCOPE(&deleg.lock);
	return (struct deleg_counts){s->delegating, HASH_COUNT(s->holds), HASH_COUNT(s->file_holds),
				     s->recall_count};
}

uint64_t deleg_suspend(void)
{
	struct object *o, *next;

	LOCK_SCOPE(&deleg.lock);
	deleg.is_suspended = true;
	HASH_ITER (by_fd, deleg.by_fd, o, next)
		object_recall(o, NULL);
	for (struct hold *h = deleg.writing; h; h = h->write_next)
		recall_all(h, NULL);
	mirrors_recall(true);
	return deleg.age;
}

void deleg_resume(void)
{
	LOCK_SCOPE(&deleg.lock);
	deleg.is_suspended = false;
}

uint64_t deleg_age(void)
{
	LOCK_SCOPE(&deleg.lock);
	return deleg.age;
}

void deleg_set_age(uint64_t age)
{
	LOCK_SCOPE(&deleg.lock);
	deleg.age = age;
}
