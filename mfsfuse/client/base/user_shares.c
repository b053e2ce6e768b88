/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps those counts; see user_shares.h. */
#include "mfsfuse/client/base/user_shares.h"

#include <limits.h>
#include <pthread.h>

#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "common/user_count.h"

/* That of writes is in MiB. */
static const unsigned int shares[SHARE_KINDS] = {
	[SHARE_OF_FILES] = 1u << 19, [SHARE_OF_LOCKS] = 1u << 17, [SHARE_OF_WRITES] = 4096};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken while it is held */
static struct user_count *counts[SHARE_KINDS];

void share_add(enum share_kind kind, uid_t uid)
{
	LOCK_SCOPE(&lock);
	(void)user_count_add(&counts[kind], uid, UINT_MAX);
}

void share_remove(enum share_kind kind, uid_t uid)
{
	LOCK_SCOPE(&lock);
	user_count_remove(&counts[kind], uid);
}

bool share_is_used_up(enum share_kind kind, uid_t uid, unsigned int times)
{
	const unsigned int share = TEST_NUMBER("mfs/user-share", shares[kind]);

	LOCK_SCOPE(&lock);
	return uid && user_count_get(counts[kind], uid) >= times * share;
}
