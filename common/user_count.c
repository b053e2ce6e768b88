/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the per-user counters of user_count.h in a hash table. A user's entry is removed when its
 * count drops to zero.
 */
#include "common/user_count.h"

#include <stdlib.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct user_count {
	uid_t uid;
	unsigned int count;
	UT_hash_handle hh;
};

static struct user_count *user_count_find(struct user_count *table, uid_t uid)
{
	struct user_count *u;

	HASH_FIND(hh, table, &uid, sizeof(uid), u);
	return u;
}

static struct user_count *user_count_create(struct user_count **table, uid_t uid)
{
	struct user_count *u = calloc(1, sizeof(*u));

	if (!u)
		return NULL;
	u->uid = uid;
	HASH_ADD(hh, *table, uid, sizeof(u->uid), u);
	if (u->hh.tbl)
		return u;
	free(u);
	return NULL;
}

bool user_count_add(struct user_count **table, uid_t uid, unsigned int max)
{
	struct user_count *u = user_count_find(*table, uid);

	if (!u)
		u = user_count_create(table, uid);
	if (!u || u->count >= max)
		return false;
	u->count++;
	return true;
}

unsigned int user_count_get(struct user_count *table, uid_t uid)
{
	const struct user_count *u = user_count_find(table, uid);

	return u ? u->count : 0;
}

void user_count_remove(struct user_count **table, uid_t uid)
{
	struct user_count *u = user_count_find(*table, uid);

	if (!u || --u->count)
		return;
	HASH_DEL(*table, u);
	free(u);
}
