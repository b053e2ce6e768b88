/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Grants the attributes and contents of files to clients, in the order that grant.c describes. */
#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <time.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/closer.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/session/attributes.h"
#include "mfsfuse/server/sharing/writers.h"

#define OPEN_COUNT_SLOTS 16384u
#define FREQUENT_OPENS 3u
#define FREQUENT_OPENS_MS 10000u
#define UNCHANGED_SECONDS TEST_NUMBER("mfs/settled-seconds", 3600)
#define UNLEASED_SECONDS TEST_NUMBER("mfs/unleased-seconds", 60)

/* ------------------------------------------------------------------ attributes */

static bool is_on_exec_mount(int fd)
{
	struct statvfs v;

	return fstatvfs(fd, &v) == 0 && !(v.f_flag & ST_NOEXEC);
}

static bool can_grant_stat(const struct mfs_attr *a)
{
	return (S_ISREG(a->mode) || S_ISLNK(a->mode)) && !is_recent_change(a->ctime);
}

/*
 * The writes of clients wait for no recall, so nothing is granted while a client has the file open
 * for writing. A client that opens it later finds the hold (deleg_begin_writing()).
 */
bool grant_stat(const struct request *rq, int fd, struct mfs_attr *a, struct reply *rp)
{
	struct mfs_attr now;
	struct hold *h;
	bool granted;

	if (!can_grant_stat(a) || !grant_begin(rq, rp))
		return false;
	h = grant_hold(rq->s, &a->fh, fd, false);
	granted = h && !writers_exist(fd);
	if (granted)
		hold_renew(h);
	else if (h)
		hold_release_unused(h);
	pthread_mutex_unlock(&deleg.lock);
	if (!granted || inode_stat(fd, &now) < 0)
		return false;
	now.fh = a->fh;
	*a = now;
	if (listxattr(fd_path(fd).s, NULL, 0) == 0)
		a->flags |= MFS_ATTR_NO_XATTRS;
	if (S_ISREG(a->mode) && a->mode & 0111 && is_on_exec_mount(fd))
		a->flags |= MFS_ATTR_PROGRAM;
	return true;
}

static void recall_file(const struct object_key *key, struct mutation *m)
{
	struct object *o;

	LOCK_SCOPE(&deleg.lock);
	o = object_find(key);
	if (o && m)
		object_recall_unmirrored(o, m);
	else if (o)
		object_recall(o, NULL);
}

void deleg_begin_writing(const struct request *rq, int fd)
{
	_cleanup_mutation_ struct mutation m = {.is_mirrored = rq->h.flags & MFS_FLAG_MIRRORED};
	struct object_key key;

	if (!deleg.is_available || deleg_key(fd, &key) < 0)
		return;
	(void)mutation_begin(&m, rq, false);
	recall_file(&key, &m);
}

void deleg_recall_key(const struct object_key *key)
{
	recall_file(key, NULL);
}

/* ------------------------------------------------------------------ contents */

/*
 * Returns the grants that say who may open the file, or 0. The owner's rights depend on no group
 * and no ACL. Root's private files are left out: a lasting lease could fail a writer of
 * /etc/shadow.
 */
static uint64_t open_grants(const struct request *rq, int fd, bool is_nfs)
{
	struct stat st;
	uint64_t grants = MFS_GRANT_FILE;
	mode_t exec = 0111;

	if (fstat(fd, &st) < 0 || !S_ISREG(st.st_mode) || st.st_mode & (S_ISUID | S_ISGID) ||
	    has_xattr(fd, "security.capability"))
		return 0;
	if ((st.st_mode & 0444) != 0444 || may_have_acl(fd, is_nfs)) {
		if (st.st_uid == 0 || st.st_uid != rq->h.uid || !(st.st_mode & S_IRUSR))
			return 0;
		grants |= MFS_GRANT_PRIVATE;
		exec = S_IXUSR;
	}
	if ((st.st_mode & exec) == exec && is_on_exec_mount(fd))
		grants |= MFS_GRANT_EXEC;
	return grants;
}

/*
 * Counts recent opens by clients per file. If two hashes collide, one file waits its turn.
 * Protected by deleg.lock.
 */
static struct {
	unsigned int file, count; /* `file` is a hash of the handle */
	uint64_t since;           /* milliseconds */
} opens[OPEN_COUNT_SLOTS];

/* Counts an open of the file. Returns true if clients open it often. */
static bool count_open(const struct mfs_fh *fh)
{
	const uint64_t now = (uint64_t)clock_ms();
	unsigned int file, slot;

	HASH_VALUE(fh, sizeof(*fh), file);
	slot = file % OPEN_COUNT_SLOTS;
	if (now - opens[slot].since > FREQUENT_OPENS_MS ||
	    (opens[slot].file != file && opens[slot].count >= FREQUENT_OPENS)) {
		opens[slot].file = file;
		opens[slot].since = now;
		opens[slot].count = 0;
	}
	return opens[slot].file == file && ++opens[slot].count >= FREQUENT_OPENS;
}

/*
 * Decides whether to delegate a file beyond its release. Programs and libraries qualify at once.
 * So do users' files, but a scan of many must not crowd out the former. Any other file qualifies
 * while clients open it again and again: a system file has no gate, so its lease can make a writer
 * fail (lease.c). The caller holds deleg.lock.
 */
static bool check_worth_delegating(const struct mfs_fh *fh, const struct stat *st, bool is_system)
{
	return (st->st_uid == 0 && time(NULL) - st->st_ctim.tv_sec > UNCHANGED_SECONDS) ||
	       (!is_system && deleg.files < deleg.files_max / 2) || count_open(fh);
}

/* True while a recall is under way. A new grant would make the writer wait for another one. */
static bool is_being_recalled(const struct object *o)
{
	const struct hold *h;

	DL_FOREACH (o->holds, h) {
		if (h->state == HOLD_RECALLING)
			return true;
	}
	return false;
}

/*
 * Returns true if another lease is allowed. Otherwise recalls the session's oldest file, to make
 * room for a later grant.
 */
static bool check_room_for_lease(struct session *s)
{
	if (deleg.files < deleg.files_max)
		return true;
	for (const struct object *o = deleg.by_fd; o; o = o->by_fd.next) {
		struct hold *h = hold_find(s, &o->fh);

		if (h && h->state == HOLD_LIVE && h->contents) {
			recall_all(h, NULL);
			break;
		}
	}
	return false;
}

/* Like grant_hold() for the request's file, but also takes a lease. */
static struct hold *hold_leased(const struct request *rq, int fd)
{
	const struct mfs_fh *fh = &rq->h.node;
	struct hold *h = hold_find(rq->s, fh);
	int file = -1;

	if ((!h || h->o->fd < 0) && check_room_for_lease(rq->s)) {
		pthread_mutex_unlock(&deleg.lock);
		/* A pin keeps the mount busy anyway. */
		if (fh->kind == MFS_FH_PIN)
			file = reopen_fd(fd, O_RDONLY | O_NONBLOCK | O_NOCTTY);
		else
			file = mounts_open_detached(fh, O_RDONLY);
		pthread_mutex_lock(&deleg.lock);
	}
	h = grant_hold(rq->s, fh, fd, false);
	if (h && (is_being_recalled(h->o) || !object_keep_file(h->o, &file) ||
		  (!h->o->leased && !lease_take(h->o, fd)))) {
		hold_release_unused(h);
		h = NULL;
	}
	close_later(file);
	return h;
}

static void grant_contents(struct hold *h, uint64_t grants, struct reply *rp)
{
	h->contents = true;
	if (!h->program)
		h->program = program_use_new(h->s, &h->fh, h->o->fd, false);
	rp->h.b |= grants;
}

static void grant_while_open(struct hold *h, uint64_t file, bool calm, struct reply *rp)
{
	h->while_open = file;
	h->renew_on_release = calm;
	rp->h.b |= MFS_GRANT_WHILE_OPEN | (calm ? MFS_GRANT_STAT : 0);
}

static void grant_leased(const struct request *rq, int fd, struct reply *rp)
{
	struct stat st;
	bool calm, is_system, for_long, briefly;
	uint64_t grants;
	struct hold *h;

	if (fstat(fd, &st) < 0 || !grant_begin(rq, rp))
		return;
	calm = !is_recent_change(st.st_ctim.tv_sec);
	is_system = lease_is_system_file(fd);
	for_long = calm && !(is_system && lease_is_account_file(fd)) &&
		   check_worth_delegating(&rq->h.node, &st, is_system);
	briefly = !is_system;
	h = for_long || briefly ? hold_leased(rq, fd) : NULL;
	grants = h && for_long ? open_grants(rq, fd, false) : 0;
	if (grants)
		grant_contents(h, grants, rp);
	else if (h && briefly && !h->while_open)
		grant_while_open(h, rq->h.file, calm, rp);
	else if (h)
		hold_release_unused(h);
	pthread_mutex_unlock(&deleg.lock);
}

/*
 * NFS gives no lease, and would keep a deleted file in its directory for the server's descriptor.
 * No writer waits for the recall, so only a file that has been left alone for a while qualifies.
 */
static void grant_unleased(const struct request *rq, int fd, bool is_nfs, struct reply *rp)
{
	uint64_t grants;
	struct stat st;
	struct hold *h;
	bool is_held;

	if (fstat(fd, &st) < 0 || time(NULL) - st.st_ctim.tv_sec < UNLEASED_SECONDS ||
	    !grant_begin(rq, rp))
		return;
	h = grant_hold(rq->s, &rq->h.node, fd, false);
	is_held = h && !writers_exist(fd);
	if (is_held)
		h->contents = true;
	else if (h)
		hold_release_unused(h);
	pthread_mutex_unlock(&deleg.lock);
	grants = is_held ? open_grants(rq, fd, is_nfs) : 0;
	if (grants)
		rp->h.b |= grants | MFS_GRANT_UNLEASED;
}

static bool may_users_write(int fd)
{
	struct stat st;

	return fstat(fd, &st) < 0 || st.st_uid != 0 || st.st_mode & (S_IWGRP | S_IWOTH);
}

void grant_file(const struct request *rq, int fd, struct reply *rp)
{
	struct mount_info mount = {0};

	credentials_raise();
	if (rq->h.node.kind != MFS_FH_HANDLE &&
	    (mounts_find_fd(fd, &mount) < 0 || !mount.is_polled))
		return;
	if (mount.is_shared)
		grant_unleased(rq, fd, mount.is_nfs, rp);
	else if (!mount.hides_mappers || !may_users_write(fd))
		grant_leased(rq, fd, rp);
}

void deleg_end_unleased(struct session *s, const struct mfs_fh *fh)
{
	struct hold *h;

	if (fh->kind != MFS_FH_PIN)
		return;
	LOCK_SCOPE(&deleg.lock);
	h = hold_find(s, fh);
	/* A client that is connecting cannot answer, and drops its cache anyway. */
	if (!s->delegating || !h || !h->contents || h->o->fd >= 0)
		return;
	recall_all(h, NULL);
	while ((h = hold_find(s, fh)) && h->pending_recalls)
		pthread_cond_wait(&deleg.cond, &deleg.lock);
}

void grant_end(struct session *s, const struct served_file *f)
{
	struct hold *h;

	credentials_raise();
	LOCK_SCOPE(&deleg.lock);
	h = hold_find(s, &f->node);
	if (h && h->while_open == f->id) {
		h->while_open = 0;
		hold_end_writes(h);
		if (h->renew_on_release)
			hold_renew(h);
		hold_release_unused(h);
	}
}

int deleg_reopen(struct session *s, const struct mfs_fh *fh)
{
	const struct hold *h;

	LOCK_SCOPE(&deleg.lock);
	h = hold_find(s, fh);
	return h && h->contents && h->o->fd >= 0 ? reopen_fd(h->o->fd, O_RDONLY | O_NOCTTY)
						 : -ESTALE;
}
