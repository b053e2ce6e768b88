/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Switches the credentials of the server's threads (credentials.h), with a short-lived cache of the
 * user database.
 */
#include "mfsfuse/server/base/credentials.h"

#include <errno.h>
#include <grp.h>
#include <pthread.h>
#include <pwd.h>
#include <sched.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/rights/file_user.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/hash_table.h"

#define USER_CACHE_MS 60000
#define RETRY_MS 1000 /* after a failed lookup */
#define GROUPS_MAX 65536
#define USERS_MAX 10000u /* cached at once; one more empties the cache */
#define GID_NOBODY 65534u

struct user {
	uid_t uid;
	bool known;
	gid_t gid;           /* primary group; for an unknown user, derived from requested_gid */
	gid_t requested_gid; /* unknown users only: the group in the request */
	int64_t expires_ms;  /* clock_ms() */
	uint64_t serial;     /* changes whenever the groups may have changed */
	int group_count;
	gid_t *groups;
	UT_hash_handle hh;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `users` and `last_serial` */
static struct user *users;
static uint64_t last_serial;
static struct __user_cap_data_struct caps_full[2];

static thread_local struct {
	bool lowered; /* no capability is effective */
	gid_t gid;    /* as requested */
	uint64_t serial;
} me;

/* ------------------------------------------------------------------ capabilities */

static int set_effective(const struct __user_cap_data_struct *from, bool none)
{
	struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct d[2] = {from[0], from[1]};

	if (none)
		d[0].effective = d[1].effective = 0;
	return syscall(SYS_capset, &h, d) < 0 ? -errno : 0;
}

int credentials_init(void)
{
	struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};

	if (syscall(SYS_capget, &h, caps_full) < 0)
		return -errno;
	return 0;
}

/* A new thread inherits the current credentials of its creator, so reset them. */
int credentials_thread_init(void)
{
	int r = set_effective(caps_full, false);

	if (r == 0)
		r = file_user_become_root();
	if (r < 0)
		return r;
	me.lowered = false;
	me.serial = 0;
	return unshare(CLONE_FS) < 0 ? -errno : 0;
}

void credentials_raise(void)
{
	if (!me.lowered)
		return;
	/*
	 * This cannot fail: it only enables permitted capabilities. If it did fail, the following
	 * work would fail with a harmless EPERM.
	 */
	if (set_effective(caps_full, false) == 0)
		me.lowered = false;
}

void credentials_call_raised(void (*call)(void))
{
	const bool was_lowered = me.lowered;

	credentials_raise();
	call();
	/* The caller goes on to act for its user. */
	if (was_lowered && set_effective(caps_full, true) < 0)
		abort();
	me.lowered = was_lowered;
}

/* ------------------------------------------------------------------ the user database */

static void user_free(struct user *u)
{
	free(u->groups);
	free(u);
}

static int read_groups(struct user *u, const char *name)
{
	int n = 32;

	for (;;) {
		/* The exact size: the cache may hold thousands of these lists. */
		gid_t *p = reallocarray(u->groups, (size_t)n, sizeof(*p));
		int want = n;

		if (!p)
			return -ENOMEM;
		u->groups = p;
		if (getgrouplist(name, u->gid, u->groups, &want) >= 0) {
			u->group_count = want;
			return 0;
		}
		if (n >= GROUPS_MAX)
			return -ENOMEM;
		n = want > n ? want : n * 2;
		if (n > GROUPS_MAX)
			n = GROUPS_MAX;
	}
}

/* Some NSS modules report a missing user or group with an errno. */
static bool is_not_found(int error)
{
	return error == 0 || error == ENOENT || error == ESRCH;
}

/* Returns 1 if the group exists, 0 if not, or a negative errno. */
static int group_exists(gid_t gid)
{
	struct group g, *found = NULL;
	_cleanup_free_ char *buf = malloc(65536);
	int r;

	if (!buf)
		return -ENOMEM;
	r = getgrgid_r(gid, &g, buf, 65536, &found);
	return found ? 1 : is_not_found(r) ? 0 : -r;
}

/* Fills in a user that the database did not return. @error is the result of getpwuid_r(). */
static void user_fill_unknown(struct user *u, gid_t wanted, int error)
{
	const int r = group_exists(wanted);

	u->requested_gid = wanted;
	u->gid = r == 0 ? wanted : GID_NOBODY;
	/* The lookup failed: retry it after a second, not on every request. */
	if (!is_not_found(error) || r < 0)
		u->expires_ms = clock_ms() + RETRY_MS;
}

static int user_read(uid_t uid, gid_t wanted, struct user **ret)
{
	struct passwd pw, *found = NULL;
	_cleanup_free_ char *buf = malloc(65536);
	struct user *u = calloc(1, sizeof(*u));
	int r;

	if (!buf || !u) {
		free(u);
		return -ENOMEM;
	}
	u->uid = uid;
	u->expires_ms = clock_ms() + USER_CACHE_MS;
	r = getpwuid_r(uid, &pw, buf, 65536, &found);
	if (r == 0 && found) {
		u->known = true;
		u->gid = pw.pw_gid;
		r = read_groups(u, pw.pw_name);
		if (r < 0) {
			user_free(u);
			return r;
		}
	} else {
		user_fill_unknown(u, wanted, r);
	}
	*ret = u;
	return 0;
}

static void user_drop(struct user *u)
{
	HASH_DEL(users, u);
	user_free(u);
}

static struct user *user_find(uid_t uid, gid_t wanted)
{
	struct user *u;

	HASH_FIND(hh, users, &uid, sizeof(uid), u);
	if (u && (u->expires_ms < clock_ms() || (!u->known && u->requested_gid != wanted))) {
		user_drop(u);
		return NULL;
	}
	return u;
}

static int user_cache_add(struct user *u)
{
	if (HASH_COUNT(users) >= USERS_MAX) {
		while (users)
			user_drop(users);
	}
	u->serial = ++last_serial;
	HASH_ADD(hh, users, uid, sizeof(u->uid), u);
	if (!u->hh.tbl) {
		user_free(u);
		return -ENOMEM;
	}
	return 0;
}

/*
 * Finds or loads a user. Needs the lock, and drops it for the query of the user database, which may
 * be slow.
 */
static int user_get(uid_t uid, gid_t wanted, struct user **ret)
{
	struct user *fresh = NULL;
	int r;

	*ret = user_find(uid, wanted);
	if (*ret)
		return 0;
	pthread_mutex_unlock(&lock);
	credentials_raise();
	r = user_read(uid, wanted, &fresh);
	pthread_mutex_lock(&lock);
	if (r < 0)
		return r;
	*ret = user_find(uid, wanted);
	if (*ret) {
		user_free(fresh);
		return 0;
	}
	*ret = fresh;
	return user_cache_add(fresh);
}

void credentials_expire(void)
{
	struct user *u, *next;
	const int64_t t = clock_ms();

	LOCK_SCOPE(&lock);
	HASH_ITER (hh, users, u, next) {
		if (u->expires_ms < t)
			user_drop(u);
	}
}

static gid_t choose_gid(const struct user *u, gid_t wanted)
{
	if (u->uid == 0)
		return wanted;
	for (int i = 0; i < u->group_count; i++) {
		if (u->groups[i] == wanted)
			return wanted;
	}
	return u->gid;
}

/* ------------------------------------------------------------------ switching users */

static int switch_to_user(const struct user *u, gid_t gid)
{
	const struct file_user user = {u->uid, gid, u->groups, (size_t)u->group_count};

	credentials_raise();
	return file_user_become(&user) < 0 ? -EPERM : 0;
}

/* Gives the thread the user's IDs and groups, unless it has them already. */
static int take_ids(uid_t uid, gid_t gid)
{
	struct user *u;
	int r;

	LOCK_SCOPE(&lock);
	r = user_get(uid, gid, &u);
	if (r < 0 || (u->serial == me.serial && gid == me.gid))
		return r;
	me.serial = 0;
	r = switch_to_user(u, choose_gid(u, gid));
	if (r < 0)
		return r;
	me.serial = u->serial;
	me.gid = gid;
	me.lowered = false;
	return 0;
}

void credentials_raise_as(uid_t uid, gid_t gid)
{
	const uint64_t before = me.serial;
	const gid_t gid_before = me.gid;

	if (uid != (uid_t)-1)
		(void)take_ids(uid, gid);
	/* setfsuid() clears some capabilities. */
	if (me.lowered || !me.serial || me.serial != before || me.gid != gid_before)
		me.lowered &= set_effective(caps_full, false) < 0;
}

int credentials_become(uid_t uid, gid_t gid)
{
	int r = uid == (uid_t)-1 ? -EPERM : take_ids(uid, gid);

	if (r < 0)
		return r;
	if (uid == 0) {
		credentials_raise();
	} else if (!me.lowered) {
		r = set_effective(caps_full, true);
		me.lowered = r == 0;
	}
	return r;
}
