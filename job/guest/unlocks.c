/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Queues the connections of mosix-mfs, each with the output that it waits for; see unlocks.h. */
#include "job/guest/unlocks.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs/job_marks.h"
#include "job/guest/event_loop.h"

#define STALL_SECONDS TEST_NUMBER("guest/unlock-seconds", 10)

struct unlock {
	int fd;
	struct output_mark mark;
	uint64_t fence; /* for its sockets */
	struct unlock *prev, *next;
};

struct unlocks {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct streams *streams;
	struct carried *carried;
	int listener;
	ev_io io;
	bool have_come;
	struct unlock *waiting; /* oldest first */
	ev_timer tick;
	uint64_t missing_bytes; /* for the oldest, at the last tick; 0 if it is new */
	unsigned int stalled_seconds;
};

/* A close alone would not do, because the guest's children may have the descriptor too. */
static void hang_up(int fd)
{
	(void)shutdown(fd, SHUT_RDWR);
	close(fd);
}

static void let_oldest_go(struct unlocks *u)
{
	struct unlock *oldest = u->waiting;

	DL_DELETE(u->waiting, oldest);
	hang_up(oldest->fd);
	free(oldest);
	u->missing_bytes = u->stalled_seconds = 0;
	if (!u->waiting)
		ev_timer_stop(event_loop, &u->tick);
}

static int accept_next(const struct unlocks *u)
{
	return accept4(u->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
}

void unlocks_end(struct unlocks *u)
{
	if (u->listener < 0)
		return;
	(void)shutdown(u->listener, SHUT_RD);
	for (int fd; (fd = accept_next(u)) >= 0;)
		hang_up(fd);
	watch_close(&u->io, &u->listener);
	while (u->waiting)
		let_oldest_go(u);
}

static void on_connection(struct ev_loop *loop, ev_io *w, int revents)
{
	struct unlocks *u = w->data;
	const int fd = accept_next(u);
	struct unlock *added;

	if (fd < 0)
		return;
	u->have_come = true;
	added = malloc(sizeof(*added));
	if (!added) {
		hang_up(fd);
		return;
	}
	added->fd = fd;
	streams_mark_output(u->streams, &added->mark);
	added->fence = carried_fence(u->carried);
	DL_APPEND(u->waiting, added);
	if (!ev_is_active(&u->tick))
		ev_timer_again(loop, &u->tick);
}

static void on_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct unlocks *u = w->data;
	const uint64_t missing_bytes = streams_bytes_before(u->streams, &u->waiting->mark);

	u->stalled_seconds = missing_bytes == u->missing_bytes ? u->stalled_seconds + 1 : 1;
	u->missing_bytes = missing_bytes;
	for (const struct unlock *each = u->waiting; each; each = each->next)
		(void)send(each->fd, "", 1, MSG_NOSIGNAL);
	if (u->stalled_seconds < STALL_SECONDS)
		return;
	daemon_tell_user(u->daemon,
			 "nobody has taken the job's output for %u s, so its unlocks no longer "
			 "wait for that; its lines may mix with those of other writers",
			 u->stalled_seconds);
	unlocks_end(u);
}

static bool may_oldest_go(const struct unlocks *u)
{
	return !streams_bytes_before(u->streams, &u->waiting->mark) &&
	       carried_has_passed(u->carried, u->waiting->fence);
}

void unlocks_before_wait(struct unlocks *u, bool is_freezing)
{
	/* Only a copy that has left, and is dying, unlocks while it counts as frozen. */
	const bool is_served = is_freezing || !job_copy_is_frozen(u->copy);

	if (u->waiting && is_served)
		streams_take_output(u->streams);
	if (u->waiting && is_freezing)
		carried_serve(u->carried, FLOW_SETTLE);
	while (u->waiting && (!is_served || may_oldest_go(u)))
		let_oldest_go(u);
}

bool unlocks_may_wait(const struct unlocks *u)
{
	return u->listener >= 0;
}

bool unlocks_have_come(const struct unlocks *u)
{
	return u->have_come;
}

bool unlocks_are_waiting(const struct unlocks *u)
{
	return u->waiting;
}

int unlocks_listen(struct unlocks *u, struct err *e)
{
	int r;

	if (job_copy_is_at_home(u->copy) || u->copy->spec->detach)
		return 0;
	r = job_mark_listen(u->copy->job, JOB_MARK_OUTPUT);
	if (r < 0)
		return err_sys(e, r, "cannot listen for the job's unlocks");
	u->listener = r;
	watch_io(&u->io, u->listener, EV_READ);
	return 0;
}

struct unlocks *unlocks_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    struct streams *streams, struct carried *carried)
{
	struct unlocks *u = malloc(sizeof(*u));

	if (!u)
		return NULL;
	*u = (struct unlocks){.copy = copy,
			      .daemon = daemon,
			      .streams = streams,
			      .carried = carried,
			      .listener = -1};
	ev_io_init(&u->io, on_connection, -1, 0);
	ev_timer_init(&u->tick, on_tick, 0, 1);
	u->io.data = u->tick.data = u;
	return u;
}
