/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counts each user's open files, over all sessions; see file_shares.h. */
#include "mfsfuse/server/base/file_shares.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/hash_table.h"

#define ALWAYS_ALLOWED 64
#define OPEN_FACTOR 4

struct user {
	uint32_t uid;
	unsigned int files;
	bool is_logged;
	UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken while it is held */
static struct user *users;
static unsigned int all_files;

static struct user *find_user(uint32_t uid)
{
	struct user *u;

	HASH_FIND(hh, users, &uid, sizeof(uid), u);
	return u;
}

/* A quarter remains for leases and connections. An administrator may change the limit. */
static int64_t count_free(void)
{
	struct rlimit l = {0};

	(void)getrlimit(RLIMIT_NOFILE, &l);
	return (int64_t)(l.rlim_cur / 4 * 3) - all_files;
}

int file_shares_check(uint32_t uid, bool is_open)
{
	struct user *u;

	LOCK_SCOPE(&lock);
	u = uid ? find_user(uid) : NULL;
	if (!u || u->files < ALWAYS_ALLOWED ||
	    u->files < count_free() * (is_open ? OPEN_FACTOR : 1))
		return 0;
	if (!u->is_logged)
		log_warn("User %u has %u files open through /mfs, and can open no more", uid,
			 u->files);
	u->is_logged = true;
	return -ENFILE;
}

bool file_shares_take(uint32_t uid)
{
	struct user *u;

	LOCK_SCOPE(&lock);
	u = find_user(uid);
	if (!u) {
		u = calloc(1, sizeof(*u));
		if (!u)
			return false;
		u->uid = uid;
		HASH_ADD(hh, users, uid, sizeof(uid), u);
	}
	if (!u->hh.tbl) {
		free(u);
		return false;
	}
	u->files++;
	all_files++;
	return true;
}

void file_shares_return(uint32_t uid)
{
	struct user *u;

	LOCK_SCOPE(&lock);
	u = find_user(uid);
	all_files--;
	if (--u->files)
		return;
	HASH_DEL(users, u);
	free(u);
}
