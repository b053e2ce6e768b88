/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the table of users who are connected to control.sock, with their quotas (user_share.h). */
#include "daemon/base/user_share.h"

#include <stdint.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/fail_point.h"

#define CONNECTIONS_MAX (USER_DEPUTIES_MAX + 128) /* so that mosixctl still gets through */
#define MIB_MIN 64ul
#define MEMORY_PART 16ul /* a user gets 1/16 of the machine's memory */

static size_t memory_max(uid_t uid)
{
	size_t pages_in_mib = (1ul << 20) / (size_t)sysconf(_SC_PAGESIZE);
	size_t mib = (size_t)sysconf(_SC_PHYS_PAGES) / pages_in_mib / MEMORY_PART;

	if (uid == 0)
		return SIZE_MAX / 2;
	return (size_t)TEST_NUMBER("control/user-mib",
				   (unsigned int)(mib > MIB_MIN ? mib : MIB_MIN))
	       << 20;
}

struct user_share *user_share_find(struct user_share *table, uid_t uid)
{
	struct user_share *s;

	HASH_FIND(hh, table, &uid, sizeof(uid), s);
	return s;
}

static struct user_share *find_or_add(struct user_share **table, uid_t uid)
{
	struct user_share *s = user_share_find(*table, uid);

	if (!s) {
		s = calloc(1, sizeof(*s));
		if (!s)
			return NULL;
		s->uid = uid;
		s->memory.max = memory_max(uid);
		HASH_ADD(hh, *table, uid, sizeof(s->uid), s);
	}
	return s;
}

static void free_if_unused(struct user_share **table, struct user_share *s)
{
	if (s->connections || s->starting_bytes)
		return;
	HASH_DEL(*table, s);
	free(s);
}

struct user_share *user_share_take(struct user_share **table, uid_t uid)
{
	struct user_share *s = find_or_add(table, uid);

	if (!s || (uid != 0 && s->connections >= CONNECTIONS_MAX))
		return NULL;
	s->connections++;
	return s;
}

void user_share_return(struct user_share **table, struct user_share *s)
{
	if (!s)
		return;
	s->connections--;
	free_if_unused(table, s);
}

void user_share_charge_start(struct user_share **table, uid_t uid, size_t before, size_t bytes)
{
	struct user_share *s = find_or_add(table, uid);

	if (!s)
		return;
	/* The earlier charge may have found no memory. */
	before = MIN(before, s->starting_bytes);
	s->starting_bytes += bytes - before;
	s->memory.used += bytes - before;
	free_if_unused(table, s);
}
