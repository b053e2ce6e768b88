/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates holds, and grants names and directories to clients (delegations.h).
 *
 * The order matters: first watch the directory or file, then check who may search or read it, and
 * only then read the data for the reply. Any later change causes a recall, and the reply's age
 * tells the client whether that recall has overtaken the reply.
 */
#include <dirent.h>
#include <fcntl.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/nfs_files.h"
#include "mfsfuse/server/delegation/polling.h"

/* Each object keeps an inode in the kernel's memory. */
#define OBJECTS_MAX 300000u
#define SESSION_DIRS_MAX 20000u
#define SESSION_FILES_MAX 100000u
/* Listings leave room for the files that programs ask for by name. */
#define SESSION_LISTED_MAX (SESSION_FILES_MAX / 4 * 3)

/* ------------------------------------------------------------------ holds */

bool may_have_acl(int fd, bool is_nfs)
{
	if (is_nfs)
		return nfs_may_have_acl(fd);
	return has_xattr(fd, "system.posix_acl_access");
}

static bool check_room_for_dir(struct session *s)
{
	struct hold *h = s->holds;

	if (HASH_COUNT(s->holds) < SESSION_DIRS_MAX && HASH_COUNT(deleg.objects) < OBJECTS_MAX)
		return true;
	/* Recall the oldest directory to make room for a later grant. */
	while (h && h->state != HOLD_LIVE)
		h = h->hh.next;
	if (h)
		recall_all(h, NULL);
	return false;
}

/* No eviction is needed here: grants of file attributes expire by themselves. */
static bool has_room_for_files(const struct session *s, unsigned int max)
{
	return HASH_COUNT(s->file_holds) < max && HASH_COUNT(deleg.objects) < OBJECTS_MAX / 4 * 3;
}

/*
 * Starts to watch a new object. Grants pause for a directory that changed recently, because
 * the changed names are unknown.
 */
static bool watch_new(struct object *o, int fd)
{
	struct stat st;

	if (!local_changes_watch(o, fd))
		return false;
	if (o->dir && (fstat(fd, &st) < 0 || is_recent_change(st.st_ctim.tv_sec)))
		object_pause_grants(o);
	return true;
}

/* grant_hold() reads these facts for a new hold without the lock, because that may take long. */
struct candidate {
	int fd;
	bool dir;
	struct object_key key;
	struct mount_info mount;
	struct polled_version version;
};

static bool read_candidate(struct candidate *c)
{
	if (mounts_find_fd(c->fd, &c->mount) < 0 || deleg_key(c->fd, &c->key) < 0 ||
	    (c->dir && !has_mode(c->fd, S_IFDIR, 0, 0)))
		return false;
	return !c->mount.is_polled || polling_admit(c->fd, &c->mount, &c->version);
}

/* Returns what every user may do in a directory: nothing, X_OK, or also R_OK. */
static int read_public_rights(const struct candidate *c)
{
	if (!c->dir || !has_mode(c->fd, S_IFDIR, 0111, 0) || may_have_acl(c->fd, c->mount.is_nfs))
		return 0;
	return has_mode(c->fd, S_IFDIR, 0444, 0) ? R_OK | X_OK : X_OK;
}

static void set_public_rights(struct hold *h, int rights)
{
	h->all_may_search = rights & X_OK;
	h->all_may_list = rights & R_OK;
}

/*
 * Completes a new hold on a polled file system, and returns it or NULL. Drops the lock meanwhile:
 * events can then recall the hold, but it grants nothing.
 */
static struct hold *complete_polled(struct hold *h, const struct candidate *c)
{
	const struct mfs_fh fh = h->fh;
	struct session *s = h->s;
	bool is_watched;
	int rights;

	h->maker = gettid();
	is_watched = polling_watch(h, c->fd, &c->mount, &c->version);
	pthread_mutex_unlock(&deleg.lock);
	rights = is_watched ? read_public_rights(c) : 0;
	pthread_mutex_lock(&deleg.lock);
	h = hold_find(s, &fh);
	if (!h || h->maker != gettid())
		return NULL;
	if (!is_watched) {
		hold_free(h);
		return NULL;
	}
	h->maker = 0;
	h->o->changed_age = ++deleg.age; /* what other threads have read so far was not watched */
	set_public_rights(h, rights);
	return h;
}

static struct hold *hold_make(struct session *s, const struct mfs_fh *fh, const struct candidate *c)
{
	const bool room = c->dir ? check_room_for_dir(s) : has_room_for_files(s, SESSION_FILES_MAX);
	struct hold *h = room ? hold_new(s, fh, &c->key, c->mount.device, c->dir) : NULL;

	if (!h)
		return NULL;
	if (c->mount.is_polled)
		return complete_polled(h, c);
	if (!h->o->marked && !watch_new(h->o, c->fd)) {
		hold_free(h);
		return NULL;
	}
	set_public_rights(h, read_public_rights(c));
	return h;
}

static bool can_grant(const struct hold *h)
{
	return h && h->state == HOLD_LIVE && !h->maker;
}

struct hold *grant_hold(struct session *s, const struct mfs_fh *fh, int fd, bool dir)
{
	struct candidate c = {.fd = fd, .dir = dir};
	struct hold *h = hold_find(s, fh);
	bool good;

	if (!h) {
		pthread_mutex_unlock(&deleg.lock);
		good = read_candidate(&c);
		pthread_mutex_lock(&deleg.lock);
		h = hold_find(s, fh);
		if (!h && good && s->delegating)
			h = hold_make(s, fh, &c);
	}
	return can_grant(h) && h->o->dir == dir && !h->writes ? h : NULL;
}

/* ------------------------------------------------------------------ names */

/* Returns the grants that are possible for names in the directory of @h. */
static uint64_t name_grants(const struct hold *h)
{
	if (!can_grant(h) || !h->o->dir || object_is_paused(h->o))
		return 0;
	if (h->all_may_search)
		return MFS_GRANT_NAME | (h->all_may_list ? MFS_GRANT_LIST : 0);
	return MFS_GRANT_OWN;
}

static uint64_t hold_grant_name(struct hold *h, const char *name)
{
	const uint64_t grants = name_grants(h);

	if (!grants || object_has_recent(h->o, name))
		return 0;
	nameset_add(&h->names, name);
	if (!h->names.all)
		return grants;
	/* The set has overflowed, so any changed name would cause a recall. Start afresh. */
	recall_all(h, NULL);
	return 0;
}

uint64_t grant_name_in(const struct request *rq, const struct mfs_fh *fh, int dir, const char *name,
		       struct reply *rp)
{
	uint64_t grants;

	if (!grant_begin(rq, rp))
		return 0;
	grants = hold_grant_name(grant_hold(rq->s, fh, dir, true), name);
	pthread_mutex_unlock(&deleg.lock);
	return grants;
}

void grant_name(const struct request *rq, int dir, const char *name, struct reply *rp)
{
	rp->h.b |= grant_name_in(rq, &rq->h.node, dir, name, rp);
}

void grant_review_name(int fd, const struct mfs_attr *a, struct reply *rp)
{
	struct mount_info mount;

	if (a->fh.kind == MFS_FH_PIN && !S_ISDIR(a->mode) && a->nlink > 1 &&
	    (mounts_find_fd(fd, &mount) < 0 || mount.splits_links))
		rp->h.b &= ~(uint64_t)(MFS_GRANT_NAME | MFS_GRANT_OWN);
}

bool grant_listing(const struct request *rq, int dir, struct reply *rp)
{
	/* Each entry would need a pin, which the client may never learn of and give back. */
	if (rq->h.node.kind == MFS_FH_PIN || !grant_begin(rq, rp))
		return false;
	rp->h.b |= name_grants(grant_hold(rq->s, &rq->h.node, dir, true));
	pthread_mutex_unlock(&deleg.lock);
	return rp->h.b;
}

/* If the hold was replaced meanwhile, the client gets the old one's recall and caches nothing. */
bool grant_listed(const struct request *rq, const char *name)
{
	LOCK_SCOPE(&deleg.lock);
	return has_room_for_files(rq->s, SESSION_LISTED_MAX) &&
	       hold_grant_name(hold_find(rq->s, &rq->h.node), name);
}

/* ------------------------------------------------------------------ directories */

/* Also false if it ignores case. */
static bool is_empty_directory(int dir)
{
	_cleanup_fd_ int fd = reopen_fd(dir, O_RDONLY | O_DIRECTORY);
	alignas(struct dirent64) char buf[1024];
	const ssize_t n = fd < 0 ? -1 : getdents64(fd, buf, sizeof(buf));
	unsigned int count = 0;

	for (ssize_t at = 0; at < n; count++)
		at += ((const struct dirent64 *)(const void *)(buf + at))->d_reclen;
	return count == 2 && !dir_ignores_case(fd);
}

/*
 * The directory has just changed, but if it is still empty under the watch, no change was missed.
 */
void grant_empty(const struct request *rq, const struct mfs_fh *fh, int dir, struct reply *rp)
{
	struct hold *h;

	if (!grant_begin(rq, rp))
		return;
	h = grant_hold(rq->s, fh, dir, true);
	if (h && !h->o->polled && !h->o->changed_age && is_empty_directory(dir)) {
		h->o->no_grants_until = 0;
		h->reports_new_names = has_mode(dir, S_IFDIR, S_IXUSR, 0);
		rp->h.b |= h->reports_new_names ? MFS_GRANT_EMPTY : 0;
	}
	pthread_mutex_unlock(&deleg.lock);
}

void grant_list(const struct request *rq, int dir, struct reply *rp)
{
	const struct hold *h;

	if (!grant_begin(rq, rp))
		return;
	h = grant_hold(rq->s, &rq->h.node, dir, true);
	if (h && h->all_may_list)
		rp->h.b |= MFS_GRANT_LIST;
	pthread_mutex_unlock(&deleg.lock);
}

static void hold_grant_attr(struct hold *h, struct reply *rp)
{
	if (h) {
		h->attr = true;
		rp->h.b |= MFS_GRANT_ATTR | (h->all_may_search ? MFS_GRANT_NO_ACL : 0);
	}
}

void grant_attr(const struct request *rq, int fd, struct reply *rp)
{
	struct stat st;

	if (fstat(fd, &st) < 0 || !grant_begin(rq, rp))
		return;
	if (S_ISDIR(st.st_mode) && !is_recent_change(st.st_ctim.tv_sec))
		hold_grant_attr(grant_hold(rq->s, &rq->h.node, fd, true), rp);
	pthread_mutex_unlock(&deleg.lock);
}

void grant_attr_known(const struct request *rq, const struct mfs_attr *a, struct reply *rp)
{
	struct hold *h;

	if (is_recent_change(a->ctime))
		return;
	LOCK_SCOPE(&deleg.lock);
	h = rq->s->delegating ? hold_find(rq->s, &a->fh) : NULL;
	if (can_grant(h) && h->o->dir && h->o->changed_age <= rp->h.c)
		hold_grant_attr(h, rp);
}
