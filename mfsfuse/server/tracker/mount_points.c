/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Leaves each walk that may block to a thread of its own; see mount_points.h. */
#include "mfsfuse/server/tracker/mount_points.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <utlist.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/wire/start_thread.h"

#define WAIT_MS 500

struct walk {
	struct walk *next;
	enum { WALK_AWAITED, WALK_DONE, WALK_ABANDONED } state;
	int fd;
	char path[];
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the list and its walks */
static pthread_cond_t done = PTHREAD_COND_INITIALIZER;
static struct walk *walks; /* those that are under way */

static void *walk_thread(void *arg)
{
	struct walk *w = arg;
	_cleanup_fd_ int fd = open_resolved(AT_FDCWD, w->path, O_PATH, RESOLVE_NO_SYMLINKS);

	LOCK_SCOPE(&lock);
	LL_DELETE(walks, w);
	if (w->state == WALK_ABANDONED) {
		free(w);
		return NULL;
	}
	w->fd = steal_fd(&fd);
	w->state = WALK_DONE;
	pthread_cond_broadcast(&done);
	return NULL;
}

static int await_walk(const char *path)
{
	const struct timespec deadline = clock_deadline(WAIT_MS);
	struct walk *w;
	int r;

	LOCK_SCOPE(&lock);
	for (w = walks; w; w = w->next)
		if (strcmp(w->path, path) == 0)
			return -ETIMEDOUT;
	w = calloc(1, sizeof(*w) + strlen(path) + 1);
	if (!w)
		return -ETIMEDOUT;
	memcpy(w->path, path, strlen(path) + 1);
	if (thread_start(walk_thread, w, 0) < 0) {
		free(w);
		return -ETIMEDOUT;
	}
	LL_PREPEND(walks, w);
	while (w->state == WALK_AWAITED &&
	       pthread_cond_clockwait(&done, &lock, CLOCK_MONOTONIC, &deadline) == 0)
		;
	if (w->state == WALK_AWAITED) {
		w->state = WALK_ABANDONED;
		return -ETIMEDOUT;
	}
	r = w->fd;
	free(w);
	return r;
}

int mount_point_open_soon(const char *path)
{
	const int fd = open_resolved(AT_FDCWD, path, O_PATH, RESOLVE_NO_SYMLINKS | RESOLVE_CACHED);

	return fd == -EAGAIN ? await_walk(path) : fd;
}
