/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Detects changes to delegated files and directories, and recalls them. The sources are fanotify
 * marks, the signals of leases, and the mount table. The watch thread handles the events that no
 * request has drained, and expires recalls and holds.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <sys/fanotify.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/subvolume_groups.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/polled_events.h"
#include "mfsfuse/server/delegation/polling.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/wire/start_thread.h"

#define NAME_EVENTS (FAN_CREATE | FAN_DELETE | FAN_MOVED_FROM | FAN_MOVED_TO)
/* Setting only the mtime counts as FAN_MODIFY, even for a directory. */
#define SELF_EVENTS (FAN_ATTRIB | FAN_MODIFY | FAN_DELETE_SELF | FAN_MOVE_SELF)
#define DIR_EVENTS (NAME_EVENTS | SELF_EVENTS | FAN_ONDIR)
/* A store to a mapping causes no event, but the end of the mapping does. */
#define FILE_EVENTS (FAN_ATTRIB | FAN_MODIFY | FAN_CLOSE_WRITE | FAN_MOVE_SELF)

/*
 * Marks of directories stay, because there is no descriptor to remove them with. At this many
 * marks, the server recalls everything and removes them all.
 */
#define MARKS_MAX 50000u

#define TICK_MS 250

static int mountinfo = -1, signals = -1, polled_events = -1;
/* Both are protected by deleg.lock. */
static unsigned int marks;
static struct subvolume_groups *subvolumes;

static void marks_flush(void)
{
	struct object *o, *next;

	objects_recall(true);
	fanotify_mark(deleg.fan, FAN_MARK_FLUSH, 0, AT_FDCWD, NULL);
	subvolume_groups_clear(subvolumes);
	marks = 0;
	HASH_ITER (hh, deleg.objects, o, next) {
		if (!o->marked)
			continue; /* it may be under construction */
		o->marked = false;
		object_release_unused(o);
	}
}

bool local_changes_mark(int fan, int fd, bool dir)
{
	return fanotify_mark(fan, FAN_MARK_ADD, dir ? DIR_EVENTS : FILE_EVENTS, AT_FDCWD,
			     fd_path(fd).s) == 0;
}

bool local_changes_watch(struct object *o, int fd)
{
	if (o->dir && ++marks > MARKS_MAX)
		marks_flush();
	o->mount = o->dir ? 0 : mounts_detached_id(o->fh.mount);
	if (!o->dir && !o->mount)
		return false;
	o->marked =
		local_changes_mark(subvolume_groups_choose(subvolumes, deleg.fan, fd), fd, o->dir);
	return o->marked;
}

void local_changes_unwatch(struct object *o)
{
	_cleanup_fd_ int found = o->dir || o->fd >= 0 ? -1 : mounts_open_detached(&o->fh, O_PATH);
	const int fd = found < 0 ? o->fd : found;

	if (fd >= 0)
		fanotify_mark(subvolume_groups_choose(subvolumes, deleg.fan, fd), FAN_MARK_REMOVE,
			      FILE_EVENTS, AT_FDCWD, fd_path(fd).s);
	o->marked = false;
}

/* ------------------------------------------------------------------ events */

static struct object *find_object(const struct fan_object *o)
{
	return o->known ? object_find(&o->key) : NULL;
}

static bool is_self_event(const struct fan_object *dir)
{
	return !dir->name || strcmp(dir->name, ".") == 0;
}

static void handle_change_event(const struct fan_event *e, void *arg)
{
	struct object *dir = find_object(&e->dir), *self = find_object(&e->self);
	struct mutation *m;

	if (e->mask & FAN_Q_OVERFLOW) {
		log_warn("The queue of file change events overflowed; recalling all delegations");
		objects_recall(true);
		return;
	}
	DL_SEARCH_SCALAR(deleg.mutations, m, tid, e->tid);
	if (self && !self->dir && (m || tgkill(getpid(), e->tid, 0) == 0))
		object_recall_unmirrored(self, m);
	else if (self && !self->dir)
		object_recall(self, NULL);
	if (e->mask & NAME_EVENTS && dir && !is_self_event(&e->dir)) {
		object_name_changed(dir, e->dir.name, m);
		return;
	}
	if (self && self->dir)
		dir = self;
	else if (!is_self_event(&e->dir))
		dir = NULL;
	if (!dir || !(e->mask & SELF_EVENTS))
		return;
	if (m && m->times_only)
		object_times_changed(dir, m);
	else
		object_recall(dir, m);
}

void local_changes_drain(void)
{
	static struct fan_buffer buffer;

	fan_read(deleg.fan, &buffer, handle_change_event, NULL);
	subvolume_groups_read(subvolumes, &buffer, handle_change_event, NULL);
	polled_events_read(&buffer, handle_change_event);
}

/* ------------------------------------------------------------------ the thread */

static void handle_lease_signals(void)
{
	struct signalfd_siginfo s;

	while (read(signals, &s, sizeof(s)) == sizeof(s)) {
		if (s.ssi_signo != (uint32_t)WRITE_GRANT_SIGNAL)
			lease_broken(s.ssi_signo == (uint32_t)LEASE_SIGNAL ? s.ssi_fd : -1);
	}
}

static int run_timeouts(void)
{
	int ms = recalls_expire((uint64_t)clock_ms());

	if (holds_expire((uint64_t)clock_ms()))
		return 1;
	return ms < 0 || ms > TICK_MS ? TICK_MS : ms;
}

static void tick(void)
{
	deleg_drop_disconnected();
	LOCK_SCOPE(&deleg.lock);
	polling_tick();
}

static void *watch_thread(void *arg)
{
	struct pollfd fds[] = {
		{.fd = deleg.fan, .events = POLLIN},
		{.fd = signals, .events = POLLIN},
		{.fd = mountinfo, .events = POLLPRI},
		{.fd = polled_events, .events = POLLIN},
		{.fd = subvolume_groups_fd(subvolumes), .events = POLLIN},
	};
	uint64_t ticked = 0;
	int ms = TICK_MS;

	for (;;) {
		if (poll(fds, ARRAY_SIZE(fds), ms) < 0 && errno != EINTR)
			usleep(10000);
		FAIL_POINT("mfs/watch");
		pthread_mutex_lock(&deleg.lock);
		local_changes_drain();
		handle_lease_signals();
		behind_recall();
		mirrors_recall(false);
		if (fds[2].revents & (POLLPRI | POLLERR))
			mount_changes_check();
		ms = run_timeouts();
		pthread_mutex_unlock(&deleg.lock);
		if ((uint64_t)clock_ms() - ticked >= TICK_MS) {
			ticked = (uint64_t)clock_ms();
			tick();
		}
	}
	return NULL;
}

/* ------------------------------------------------------------------ start */

static void signal_set(sigset_t *ret)
{
	sigemptyset(ret);
	sigaddset(ret, LEASE_SIGNAL);
	sigaddset(ret, WRITE_GRANT_SIGNAL);
	sigaddset(ret, SIGIO);
}

void deleg_block_signals(void)
{
	sigset_t set;

	signal_set(&set);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
}

static int open_event_sources(void)
{
	sigset_t set;

	signal_set(&set);
	signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	mountinfo = openat(server.proc, "mountinfo", O_RDONLY | O_CLOEXEC);
	deleg.fan = fan_open();
	subvolumes = subvolume_groups_new();
	if (signals < 0 || mountinfo < 0 || deleg.fan < 0 || !subvolumes)
		return -errno;
	polled_events = polled_events_start();
	if (polled_events < 0)
		return polled_events;
	return mount_changes_start();
}

void deleg_start(void)
{
	int r;

	pthread_cond_init(&deleg.cond, NULL);
	deleg.files_max = server.pins_max / 8 < 50000 ? server.pins_max / 8 : 50000;
	lease_start();
	behind_start();
	r = open_event_sources();
	if (r == 0)
		r = thread_start(watch_thread, NULL, 0);
	if (r == 0)
		return;
	log_warn("Cannot watch files for changes, so other nodes will not cache them: %s",
		 strerror(-r));
	deleg.fan = fd_close(deleg.fan);
}
