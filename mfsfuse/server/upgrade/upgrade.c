/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings mosix-mfsd to rest, so that it can execute its successor (upgrade.h). */
#include "mfsfuse/server/upgrade/upgrade.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/object.h"
#include "mfsfuse/server/upgrade/saved_sessions.h"

#define RECALLED_MS 1000
/*
 * A running request may wait for one that is held up. So an attempt must end well before the server
 * would fence that client off (RECALL_MS).
 */
#define DRAIN_MS 500

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `closed` and `running` */
static pthread_cond_t reopened = PTHREAD_COND_INITIALIZER;
static bool closed; /* new requests must wait */
static unsigned int running;
static bool near; /* protected by deleg.lock */

/* True for the operations that a running request may be waiting for. */
static bool is_awaited(uint16_t op)
{
	return op == MFS_OP_RELEASE || op == MFS_OP_RECALLED || op == MFS_OP_ANSWER ||
	       op == MFS_OP_CANCEL;
}

void upgrade_request_begins(uint16_t op)
{
	LOCK_SCOPE(&lock);
	while (closed && !is_awaited(op))
		pthread_cond_wait(&reopened, &lock);
	running++;
}

void upgrade_request_ends(void)
{
	LOCK_SCOPE(&lock);
	running--;
}

bool upgrade_is_near(void)
{
	return near;
}

static void set_closed(bool value)
{
	LOCK_SCOPE(&lock);
	closed = value;
	pthread_cond_broadcast(&reopened);
}

/*
 * The gates and leases end with this program. So clients must first send the writes that they have
 * answered early, and open the files that they have opened without us.
 */
static int recall_contents(struct err *e)
{
	const int64_t end = clock_ms() + RECALLED_MS;
	struct object *o, *next;
	struct hold *h;
	uint64_t mark;

	pthread_mutex_lock(&deleg.lock);
	near = true;
	HASH_ITER (by_fd, deleg.by_fd, o, next)
		object_recall(o, NULL);
	DL_FOREACH2(deleg.writing, h, write_next)
	{
		recall_all(h, NULL);
	}
	mirrors_recall(true);
	mark = deleg.age;
	pthread_mutex_unlock(&deleg.lock);
	while (!deleg_barrier_is_done(mark)) {
		if (clock_ms() >= end)
			return err_set(e, -EBUSY, "a node is slow to return the files it caches");
		usleep(1000);
	}
	return 0;
}

/* Only this thread removes sessions, so the pointers stay valid. */
static void list_session(struct session *s, void *arg)
{
	struct session_list *l = arg;

	if (ARRAY_APPEND(l->v, l->size, l->count, s) < 0)
		l->incomplete = true;
}

static int save_and_execute(const struct session_list *l, uint64_t age, struct err *e)
{
	const int fd = sessions_save(l, age, e);
	char option[32];
	int r;

	if (fd < 0)
		return fd;
	snprintf(option, sizeof(option), "--resume=%d", fd);
	FAIL_POINT("mfs/server-upgrade");
	r = upgrade_execute(option, NULL, NULL, e);
	sessions_unsave(l, fd);
	return r;
}

/*
 * Returns -EAGAIN unless all running requests wait for file locks. These need not end: their
 * clients send them again, and a lock that is granted at the last moment is granted once more.
 */
static int execute_if_drained(uint64_t age, struct err *e)
{
	struct session_list l = {0};
	unsigned int waiters = 0;
	int r = -EAGAIN;

	/* A request that adds a session meanwhile cannot end, and so prevents the upgrade. */
	pthread_mutex_lock(&lock);
	sessions_each(list_session, &l);
	for (size_t i = 0; i < l.count; i++) {
		pthread_mutex_lock(&l.v[i]->lock);
		waiters += l.v[i]->lock_waiters;
	}
	if (running == waiters && !l.incomplete)
		r = save_and_execute(&l, age, e);
	for (size_t i = 0; i < l.count; i++)
		pthread_mutex_unlock(&l.v[i]->lock);
	pthread_mutex_unlock(&lock);
	free(l.v);
	return r;
}

static int drain_and_execute(struct err *e)
{
	const int64_t end = clock_ms() + DRAIN_MS;
	uint64_t age;
	int r;

	pthread_mutex_lock(&deleg.lock);
	age = deleg.age;
	pthread_mutex_unlock(&deleg.lock);
	while ((r = execute_if_drained(age, e)) == -EAGAIN && clock_ms() < end)
		usleep(1000);
	return r == -EAGAIN ? err_set(e, -EBUSY, "a request takes long, perhaps on a slow disk")
			    : r;
}

int server_upgrade(struct err *e)
{
	int r;

	if (atomic_load(&server.shutting_down))
		return err_set(e, -ESHUTDOWN, "the node is shutting down");
	r = recall_contents(e);
	if (r == 0) {
		set_closed(true);
		FAIL_POINT("mfs/server-closed");
		r = drain_and_execute(e);
		set_closed(false);
	}
	LOCK_SCOPE(&deleg.lock);
	near = false;
	return r;
}
