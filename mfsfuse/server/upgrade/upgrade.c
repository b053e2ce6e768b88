/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Brings mosix-mfsd to rest, so that it can execute its successor (upgrade.h). */
#include "mfsfuse/server/upgrade/upgrade.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "mfsfuse/server/base/quiesce.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/upgrade/saved_sessions.h"

#define RECALLED_MS 1000
/*
 * A running request may wait for one that is held up. So an attempt must end well before the server
 * would fence that client off (RECALL_MS).
 */
#define DRAIN_MS 500

/*
 * The gates and leases end with this program. So clients must first send the writes that they have
 * answered early, and open the files that they have opened without us.
 */
static int recall_contents(struct err *e)
{
	const int64_t end = clock_ms() + RECALLED_MS;
	const uint64_t mark = deleg_suspend();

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
	unsigned int waiters = 0, running;
	int r = -EAGAIN;

	/* A request that adds a session meanwhile cannot end, and so prevents the upgrade. */
	running = quiesce_lock();
	sessions_each(list_session, &l);
	for (size_t i = 0; i < l.count; i++) {
		pthread_mutex_lock(&l.v[i]->lock);
		waiters += l.v[i]->lock_waiters;
	}
	if (running == waiters && !l.incomplete)
		r = save_and_execute(&l, age, e);
	for (size_t i = 0; i < l.count; i++)
		pthread_mutex_unlock(&l.v[i]->lock);
	quiesce_unlock();
	free(l.v);
	return r;
}

static int drain_and_execute(struct err *e)
{
	const int64_t end = clock_ms() + DRAIN_MS;
	const uint64_t age = deleg_age();
	int r;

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
		quiesce_hold(true);
		FAIL_POINT("mfs/server-closed");
		r = drain_and_execute(e);
		quiesce_hold(false);
	}
	deleg_resume();
	return r;
}
