/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Grants the attributes and the contents of files, in the order that grant.c describes. */
#include "mfsfuse/server/delegation/delegations.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <time.h>

#include <utlist.h>

#include "common/fail_point.h"
#include "mfsfuse/server/credentials.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/mounts.h"
#include "mfsfuse/server/writers.h"

#define OPENS 4096u
#define OFTEN 3u
#define OFTEN_MS 10000u
#define SETTLED_SECONDS TEST_NUMBER("mfs/settled-seconds", 3600)

/* ------------------------------------------------------------------ attributes */

static bool may_keep_stat(const struct request *rq, const struct mfs_attr *a)
{
	return request_knows(rq, MFS_FEATURE_STAT) && a->fh.kind == MFS_FH_HANDLE &&
	       (S_ISREG(a->mode) || S_ISLNK(a->mode)) && !is_fresh(a->ctime);
}

/* The writes of clients wait for no recall, so nothing is granted while one has the file open. A
 * client that opens it later finds the hold (deleg_begin_writing()). */
bool grant_stat(const struct request *rq, int fd, struct mfs_attr *a, struct reply *rp)
{
	struct mfs_attr now;
	struct hold *h;
	bool granted;

	if (!may_keep_stat(rq, a) || !grant_begin(rq, rp))
		return false;
	h = grant_hold(rq->s, &a->fh, fd, false);
	granted = h && !writers_exist(fd);
	if (granted)
		hold_renew(h);
	else if (h)
		hold_check(h);
	pthread_mutex_unlock(&deleg.lock);
	if (!granted || node_stat(fd, &now) < 0)
		return false;
	now.fh = a->fh;
	*a = now;
	if (listxattr(fd_path(fd).s, NULL, 0) == 0)
		a->flags |= MFS_ATTR_NO_XATTRS;
	return true;
}

void deleg_begin_writing(const struct request *rq, int fd)
{
	_cleanup_mutation_ struct mutation m = {.on = false};
	struct object_key key;
	struct object *o;

	if (deleg.fan < 0 || object_key(fd, &key) < 0)
		return;
	(void)mutation_begin(&m, rq, false);
	pthread_mutex_lock(&deleg.lock);
	o = object_find(&key);
	if (o)
		object_recall(o, &m);
	pthread_mutex_unlock(&deleg.lock);
}

/* ------------------------------------------------------------------ contents */

/* Capabilities of a program are as good as a set-id. */
static bool is_for_all(int fd)
{
	return has_mode(fd, S_IFREG, 0444, S_ISUID | S_ISGID) &&
	       !has_xattr(fd, "system.posix_acl_access") && !has_xattr(fd, "security.capability");
}

static bool may_execute(int fd)
{
	struct statvfs v;

	return has_mode(fd, S_IFREG, 0111, S_ISUID | S_ISGID) && fstatvfs(fd, &v) == 0 &&
	       !(v.f_flag & ST_NOEXEC);
}

/* The last opens of files by clients, some of which share a place. */
static struct {
	unsigned int file, count; /* a hash */
	uint64_t since;           /* milliseconds */
} opens[OPENS];

static bool is_opened_often(const struct mfs_fh *fh)
{
	const uint64_t now = deleg_now();
	unsigned int file, slot;

	HASH_VALUE(fh, sizeof(*fh), file);
	slot = file % OPENS;
	if (opens[slot].file != file || now - opens[slot].since > OFTEN_MS) {
		opens[slot].file = file;
		opens[slot].since = now;
		opens[slot].count = 0;
	}
	return ++opens[slot].count >= OFTEN;
}

/* A lease slows down local programs that open the file (lease.c). So files that are likely to
 * be written are delegated beyond their release only while a client opens them again and again,
 * like the headers of a compilation; programs and libraries are at once. With the lock. */
static bool is_worth_it(const struct mfs_fh *fh, const struct stat *st)
{
	return (st->st_uid == 0 && time(NULL) - st->st_ctim.tv_sec > SETTLED_SECONDS) ||
	       is_opened_often(fh);
}

/* True while a recall is under way. A new grant would make the writer wait for another one. */
static bool is_going(const struct object *o)
{
	const struct hold *h;

	DL_FOREACH (o->holds, h) {
		if (h->state == HOLD_GOING)
			return true;
	}
	return false;
}

/* If there is none, the session's oldest file goes, so that there will be. */
static bool has_room_for_lease(struct session *s)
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

/* Returns the session's hold of the request's file, with a lease. Like grant_hold(). */
static struct hold *hold_leased(const struct request *rq, int fd)
{
	const struct mfs_fh *fh = &rq->h.node;
	struct hold *h = hold_find(rq->s, fh);
	int file = -1;

	if ((!h || h->o->fd < 0) && has_room_for_lease(rq->s)) {
		pthread_mutex_unlock(&deleg.lock);
		file = mounts_open_apart(fh, O_RDONLY);
		pthread_mutex_lock(&deleg.lock);
	}
	h = grant_hold(rq->s, fh, fd, false);
	if (h && (is_going(h->o) || !object_keep_file(h->o, &file) ||
		  (!h->o->leased && !lease_take(h->o, fd)))) {
		hold_check(h);
		h = NULL;
	}
	close_later(file);
	return h;
}

static void grant_contents(struct hold *h, int fd, struct reply *rp)
{
	h->contents = true;
	rp->h.b |= MFS_GRANT_FILE | (may_execute(fd) ? MFS_GRANT_EXEC : 0);
}

static void grant_while_open(struct hold *h, uint64_t file, bool calm, struct reply *rp)
{
	h->while_open = file;
	h->lasts = calm;
	rp->h.b |= MFS_GRANT_WHILE_OPEN | (calm ? MFS_GRANT_STAT : 0);
}

void grant_file(const struct request *rq, int fd, struct reply *rp)
{
	struct stat st;
	bool calm, for_long, briefly;
	struct hold *h;

	if (rq->h.node.kind != MFS_FH_HANDLE || fstat(fd, &st) < 0 || !grant_begin(rq, rp))
		return;
	calm = !is_fresh(st.st_ctim.tv_sec);
	for_long = calm && is_worth_it(&rq->h.node, &st);
	briefly = request_knows(rq, MFS_FEATURE_STAT) && !lease_is_system_file(fd);
	h = for_long || briefly ? hold_leased(rq, fd) : NULL;
	if (h && for_long && (h->contents || is_for_all(fd)))
		grant_contents(h, fd, rp);
	else if (h && briefly && !h->while_open)
		grant_while_open(h, rq->h.file, calm, rp);
	else if (h)
		hold_check(h);
	pthread_mutex_unlock(&deleg.lock);
}

void grant_end(struct session *s, const struct sfile *f)
{
	struct hold *h;

	ident_raise();
	pthread_mutex_lock(&deleg.lock);
	h = hold_find(s, &f->node);
	if (h && h->while_open == f->id) {
		h->while_open = 0;
		if (h->lasts)
			hold_renew(h);
		hold_check(h);
	}
	pthread_mutex_unlock(&deleg.lock);
}

int deleg_reopen(struct session *s, const struct mfs_fh *fh)
{
	struct hold *h;
	int fd = -ESTALE;

	pthread_mutex_lock(&deleg.lock);
	h = hold_find(s, fh);
	if (h && h->contents)
		fd = srv_reopen(h->o->fd, O_RDONLY | O_NOCTTY);
	pthread_mutex_unlock(&deleg.lock);
	return fd;
}
