/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the threads of a gate (gate.h), which read fanotify permission events and answer each of
 * them.
 */
#include "mfsfuse/server/changes/gate.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fanotify.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/compat/missing.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "common/user_count.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/changes/queue.h"
#include "mfsfuse/wire/start_thread.h"

#define DECIDING_MAX 2048u
#define USER_DECIDING_MAX 256u
#define EVENTS_AT_ONCE 32
#define ERRNO_SHIFT 24 /* FAN_DENY_ERRNO() of Linux 6.14 */

/*
 * ThreadSanitizer knows one table of descriptors per process. It would take a gate's descriptors
 * for the server's with the same numbers, so with it the gates share the server's table.
 */
#ifdef __SANITIZE_THREAD__
#define HAS_OWN_DESCRIPTORS false
#else
#define HAS_OWN_DESCRIPTORS true
#endif

static int gate_respond(const struct gate_event *event, uint32_t verdict)
{
	const struct fanotify_response response = {event->fd, verdict};

	return write(event->gate->fan, &response, sizeof(response)) < 0 ? -errno : 0;
}

static void gate_answer(const struct gate_event *event, bool allow)
{
	const uint32_t error = TEST_NUMBER("mfs/refusal", event->gate->error);
	int r = gate_respond(event, allow ? FAN_ALLOW : FAN_DENY | error << ERRNO_SHIFT);

	/* This kernel can refuse only with EPERM. */
	if (r == -EINVAL && !allow)
		r = gate_respond(event, FAN_DENY);
	/* ENOENT: a signal has killed the process that waited. */
	if (r < 0 && r != -ENOENT)
		log_warn("Cannot answer the fanotify event that blocks process %d: %s",
			 (int)event->tid, strerror(-r));
	close(event->fd);
}

struct decider {
	struct gate_event event;
	uid_t uid; /* of the thread that waits */
};

static pthread_mutex_t count_lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken under it */

static bool count_in(struct gate *gate, uid_t uid)
{
	LOCK_SCOPE(&count_lock);
	if (gate->deciding == DECIDING_MAX || !user_count_add(&gate->users, uid, USER_DECIDING_MAX))
		return false;
	gate->deciding++;
	return true;
}

static void count_out(struct gate *gate, uid_t uid)
{
	LOCK_SCOPE(&count_lock);
	gate->deciding--;
	user_count_remove(&gate->users, uid);
}

static void *gate_decider(void *arg)
{
	_cleanup_free_ struct decider *d = arg;

	gate_answer(&d->event, d->event.gate->decide(&d->event));
	count_out(d->event.gate, d->uid);
	return NULL;
}

static bool gate_start_decider(const struct gate_event *event)
{
	struct decider *d = malloc(sizeof(*d));

	if (!d)
		return false;
	*d = (struct decider){*event, (uid_t)-1};
	(void)proc_uid(event->tid, &d->uid);
	if (count_in(event->gate, d->uid)) {
		if (thread_start(gate_decider, d, 0) == 0)
			return true;
		count_out(event->gate, d->uid);
	}
	free(d);
	return false;
}

static void gate_handle_event(struct gate *gate, const struct fanotify_event_metadata *m)
{
	const struct gate_event event = {gate, m->mask & FAN_OPEN_PERM, m->fd, m->pid};

	if (thread_is_ours(event.tid) || !gate->needs_decision(&event))
		gate_answer(&event, true);
	else if (!gate_start_decider(&event))
		gate_answer(&event, !gate->error);
}

void thread_keep_descriptors(int one, int other)
{
	const int last = MAX(one, other);

	if (!HAS_OWN_DESCRIPTORS ||
	    close_range((unsigned int)last + 1, ~0u, CLOSE_RANGE_UNSHARE) < 0)
		return;
	for (int fd = STDERR_FILENO + 1; fd < last; fd++) {
		if (fd != one && fd != other)
			close(fd);
	}
}

static void *gate_thread(void *arg)
{
	struct fanotify_event_metadata events[EVENTS_AT_ONCE];
	struct gate *gate = arg;

	thread_keep_descriptors(gate->fan, server.proc);
	for (;;) {
		ssize_t left = read(gate->fan, events, sizeof(events));

		for (struct fanotify_event_metadata *m = events; FAN_EVENT_OK(m, left);
		     m = FAN_EVENT_NEXT(m, left))
			gate_handle_event(gate, m);
	}
	return NULL;
}

void gate_start(struct gate *gate)
{
	int r;

	gate->fan = fanotify_init(FAN_CLASS_PRE_CONTENT | FAN_REPORT_TID | FAN_UNLIMITED_MARKS |
					  FAN_UNLIMITED_QUEUE | FAN_CLOEXEC,
				  O_RDONLY | O_CLOEXEC | (gate->waits_for_leases ? 0 : O_NONBLOCK));
	r = gate->fan < 0 ? -errno : thread_start(gate_thread, gate, 0);
	if (r == 0)
		return;
	log_warn("Cannot watch how local programs open files that other nodes use: %s",
		 strerror(-r));
	gate->fan = fd_close(gate->fan);
}

void gate_start_closed(struct gate *gate)
{
	gate->fan = fanotify_init(FAN_CLASS_CONTENT | FAN_CLOEXEC, O_RDONLY);
}

static bool add_mark(const struct gate *gate, unsigned int flags, uint64_t mask, int fd)
{
	flags |= FAN_MARK_ADD | (gate->is_evictable ? FAN_MARK_EVICTABLE : 0);
	return fanotify_mark(gate->fan, flags, mask, fd, NULL) == 0;
}

bool gate_watch(const struct gate *gate, int fd)
{
	return add_mark(gate, 0, FAN_OPEN_PERM, fd);
}

/* The path would name the wrong file in a gate's own threads, but those have no O_PATH. */
void gate_unwatch(const struct gate *gate, int fd)
{
	if (fanotify_mark(gate->fan, FAN_MARK_REMOVE, FAN_OPEN_PERM, fd, NULL) < 0 &&
	    errno == EBADF)
		(void)fanotify_mark(gate->fan, FAN_MARK_REMOVE, FAN_OPEN_PERM, AT_FDCWD,
				    fd_path(fd).s);
}

bool gate_watch_access(const struct gate *gate, int fd)
{
	return add_mark(gate, FAN_MARK_IGNORED_MASK | FAN_MARK_IGNORED_SURV_MODIFY, FAN_PRE_ACCESS,
			fd) &&
	       add_mark(gate, 0, FAN_OPEN_PERM | FAN_PRE_ACCESS, fd);
}

void gate_heed_access(const struct gate *gate, int fd)
{
	(void)fanotify_mark(gate->fan, FAN_MARK_REMOVE | FAN_MARK_IGNORED_MASK, FAN_PRE_ACCESS, fd,
			    NULL);
}

void gate_unwatch_access(const struct gate *gate, int fd)
{
	(void)fanotify_mark(gate->fan, FAN_MARK_REMOVE, FAN_OPEN_PERM | FAN_PRE_ACCESS, fd, NULL);
	gate_heed_access(gate, fd);
}
