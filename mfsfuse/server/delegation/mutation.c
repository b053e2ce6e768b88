/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Serialises the changes that requests make in a directory, and delays each reply until the other
 * clients have acknowledged the change's recalls. See struct mutation in delegations.h.
 */
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/session/fleeting_files.h"

#define DEADLOCK_MS (RECALL_MS / 20) /* between two checks for a deadlock */

void mutation_dir(struct mutation *m, int fd)
{
	if (m->dir_count == MUTATION_DIRS || !deleg.is_available)
		return;
	if (deleg_key(fd, &m->dirs[m->dir_count]) == 0)
		m->dir_count++;
}

void mutation_child(struct mutation *m, int dir, const char *name)
{
	_cleanup_fd_ int fd = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct statx x, y;

	/* Skip a mount point: the mounted file system does not change, and may not respond. */
	if (fd < 0 || !deleg.is_available ||
	    statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_MNT_ID, &x) < 0 ||
	    statx(dir, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_MNT_ID, &y) < 0)
		return;
	if (S_ISDIR(x.stx_mode) && x.stx_mnt_id == y.stx_mnt_id)
		mutation_dir(m, fd);
}

static bool mutation_has_dir(const struct mutation *m, const struct object_key *key)
{
	for (unsigned int i = 0; i < m->dir_count; i++) {
		if (memcmp(&m->dirs[i], key, sizeof(*key)) == 0)
			return true;
	}
	return false;
}

/* True if an earlier mutation is under way in a directory of @m that a client holds. */
static bool mutation_must_wait(const struct mutation *m)
{
	const struct mutation *other;

	DL_FOREACH (deleg.mutations, other) {
		if (other == m)
			return false;
		for (unsigned int i = 0; i < m->dir_count; i++) {
			const struct object *o = object_find(&m->dirs[i]);

			if (o && object_is_used(o) && mutation_has_dir(other, &m->dirs[i]))
				return true;
		}
	}
	return false;
}

/*
 * Returns true if @m must fail with ESTALE: the client's kernel has locked a directory for @m and
 * so cannot complete a recall of it. Recalls the whole hold then, and does so only once per hold.
 */
static bool try_send_back(const struct mutation *m)
{
	for (unsigned int i = 0; i < m->dir_count; i++) {
		struct object *o = object_find(&m->dirs[i]);
		struct hold *h;

		DL_FOREACH (o ? o->holds : NULL, h) {
			if (h->s != m->s || !h->pending_recalls || h->estale_sent)
				continue;
			h->estale_sent = true;
			recall_all(h, NULL);
			return true;
		}
	}
	return false;
}

int mutation_begin(struct mutation *m, const struct request *rq, bool brief)
{
	assert(!m->begun);
	if (!deleg.is_available)
		return 0;
	m->s = rq->s;
	m->node = &rq->h.node;
	m->tid = gettid();
	m->brief = brief;
	LOCK_SCOPE(&deleg.lock);
	DL_APPEND(deleg.mutations, m);
	m->begun = true;
	while (mutation_must_wait(m)) {
		if (!try_send_back(m)) {
			pthread_cond_wait(&deleg.cond, &deleg.lock);
			continue;
		}
		if (!fleeting_may_be_retry(m->s))
			return -ESTALE;
		/* The kernel retries only once, so the program would get this ESTALE. */
		m->brief = true;
		break;
	}
	return 0;
}

void mutation_begin_inode(struct mutation *m, const struct request *rq, int fd)
{
	struct stat st;

	/* This cannot fail with ESTALE, because the mutation has no directories. */
	(void)mutation_begin(m, rq, fstat(fd, &st) < 0 || S_ISDIR(st.st_mode));
}

/* Returns a session that still owes @m an acknowledgement, or NULL. */
static struct session *find_late_session(const struct mutation *m)
{
	const struct recall *r;

	DL_SEARCH_SCALAR(deleg.recalls, r, m, m);
	return r ? r->s : NULL;
}

/* True if a late client waits for a change of its own, for which its kernel may hold the lock that
 * the recall needs. */
static bool may_deadlock(const struct mutation *m)
{
	const struct mutation *other;
	const struct recall *r;

	DL_FOREACH (deleg.mutations, other) {
		DL_FOREACH2(other->s->recalls, r, s_next)
		{
			if (r->m == m)
				return true;
		}
	}
	return false;
}

/* Waits for the recalls of @m. Returns false if some are still outstanding at @end. */
static bool wait_for_recalls_until(const struct mutation *m, uint64_t end)
{
	const struct timespec t = clock_deadline((int64_t)end - clock_ms());

	while (m->pending_recalls &&
	       pthread_cond_clockwait(&deleg.cond, &deleg.lock, CLOCK_MONOTONIC, &t) != ETIMEDOUT)
		;
	return !m->pending_recalls;
}

static void wait_for_recalls(struct mutation *m)
{
	const uint64_t begin = (uint64_t)clock_ms();
	struct session *s = find_late_session(m);

	/* Mutations that wait for this one may now have to fail with ESTALE. */
	if (m->pending_recalls)
		pthread_cond_broadcast(&deleg.cond);
	/* The waits of many such changes in a row would add up to the deadline of a recall. */
	if (s && m->brief && may_deadlock(m) &&
	    s->recalls->deadline + DEADLOCK_MS <= begin + RECALL_MS)
		return;
	for (uint64_t ms = DEADLOCK_MS; ms <= RECALL_MS; ms += DEADLOCK_MS) {
		if (wait_for_recalls_until(m, begin + ms) || (m->brief && may_deadlock(m)))
			return;
	}
	while (m->pending_recalls && (s = find_late_session(m)))
		session_fence(s);
}

static void detach_recalls(struct mutation *m)
{
	struct recall *r;

	DL_FOREACH (deleg.recalls, r) {
		if (r->m == m)
			r->m = NULL;
	}
}

void mutation_end(struct mutation *m)
{
	if (!m->begun)
		return;
	FAIL_POINT("mfs/changed");
	/* The change ran as the user, but leases and marks belong to the server. */
	credentials_raise();
	LOCK_SCOPE(&deleg.lock);
	if (deleg.objects)
		local_changes_drain();
	/* Wait even if no holds are left: an outstanding recall still points to @m. */
	wait_for_recalls(m);
	if (m->pending_recalls)
		detach_recalls(m);
	DL_DELETE(deleg.mutations, m);
	pthread_cond_broadcast(&deleg.cond);
	m->begun = false;
}

/* No program learns anything from the reply to a request that it does not wait for. */
void deleg_catch_up(const struct request *rq)
{
	if (!deleg.is_available || rq->h.flags & MFS_FLAG_BEHIND)
		return;
	credentials_raise();
	LOCK_SCOPE(&deleg.lock);
	local_changes_drain();
}
