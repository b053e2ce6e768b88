/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Queues the connections of mosix-mfs, each with the output that it waits for; see the header. */
#include "job/guest/output_barrier.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include <utlist.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs/job_marks.h"
#include "job/guest/event_loop.h"
#include "job/guest/turns.h"

#define STALL_SECONDS TEST_NUMBER("guest/unlock-seconds", 10)
/* A change may hold the lock of a directory, for which a recall waits two seconds at most. */
#define CHANGE_MS ((int64_t)TEST_NUMBER("guest/change-ms", 1000))
#define CHANGE_TICK_SECONDS 0.1
#define TURNS_AT_ONCE 8
#define PIPEFUL_BYTES (64u << 10)

struct request {
	int fd;
	struct output_mark mark;
	uint64_t fence; /* for its sockets */
	int64_t since_ms;
	struct request *prev, *next;
};

/* The requests of one kind. */
struct queue {
	struct output_barrier *barrier;
	int listener;
	ev_io io;
	bool has_had_any;
	struct request *waiting; /* oldest first */
	ev_timer tick;
};

struct output_barrier {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct streams *streams;
	struct carried *carried;

	struct queue unlocks;
	uint64_t missing_bytes; /* for the oldest, at the last tick; 0 if it is new */
	unsigned int stalled_seconds;

	struct queue changes;
	int64_t behind_ms[LINK_STREAM_END]; /* since when a stream holds them up; 0: it does not */
	uint64_t late_fence;                /* for which one has waited in vain */

	ev_io turns;
	bool has_turns; /* more may be listed */
	bool has_next;
	struct turn next;
	struct request before_next; /* its fence is a mark of the lane */
	ev_timer turn_tick;

	int under_way, flag; /* the descriptor for mosix-mfs, and the eventfd in it */
	bool is_raised, watches_job;
	ev_check awake;
};

/* ------------------------------------------------------------------ is output under way? */

static uint64_t bytes_before(const struct output_barrier *b, unsigned int stream, uint64_t offset)
{
	struct output_mark mark = {0};

	mark.offsets[stream] = offset;
	return streams_bytes_before(b->streams, &mark);
}

static bool watch(const struct output_barrier *b, int fd, uint32_t events)
{
	return fd < 0 ||
	       !epoll_ctl(b->under_way, EPOLL_CTL_ADD, fd,
			  &(struct epoll_event){.events = events}) ||
	       errno == EEXIST;
}

/* A terminal's output reaches the master a moment late, but each write wakes the slave at once. */
static bool watch_job(const struct output_barrier *b)
{
	const struct stdio *s = streams_stdio(b->streams);

	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (!link_is_input(i) && !watch(b, s->pipes[i], EPOLLIN))
			return false;
	return watch(b, s->master, EPOLLIN) && watch(b, s->slave, EPOLLOUT | EPOLLET);
}

/* Returns false if output may be under way that only the flag can show. */
static bool settle(struct output_barrier *b)
{
	struct epoll_event seen[LINK_STREAM_END + 3];

	if (!job_copy_is_running(b->copy) || b->has_next || (!b->watches_job && !watch_job(b)))
		return false;
	b->watches_job = true;
	for (const struct carried_entry *e = NULL; (e = carried_next(b->carried, e));)
		if (e->mode != CARRIED_KEPT)
			return false;
	if (stdio_has_tty(streams_stdio(b->streams))) {
		(void)epoll_wait(b->under_way, seen, ARRAY_SIZE(seen), 0);
		streams_take_tty(b->streams);
	}
	return streams_is_flushed(b->streams) && !bytes_before(b, LINK_TTY_OUT, UINT64_MAX) &&
	       !bytes_before(b, LINK_CONTROL, UINT64_MAX) &&
	       (!lane_epoch(streams_lane(b->streams)) || carried_is_fenced(b->carried));
}

static void set_flag(struct output_barrier *b, bool raise)
{
	eventfd_t count;

	if (raise != b->is_raised)
		(void)(raise ? eventfd_write(b->flag, 1) : eventfd_read(b->flag, &count));
	b->is_raised = raise;
}

static void on_awake(struct ev_loop *loop, ev_check *w, int revents)
{
	set_flag(w->data, true);
}

/* ------------------------------------------------------------------ queues */

/* A close alone would not do, because the guest's children may have the descriptor too. */
static void hang_up(int fd)
{
	(void)shutdown(fd, SHUT_RDWR);
	close(fd);
}

static void let_oldest_go(struct queue *q)
{
	struct request *oldest = q->waiting;

	DL_DELETE(q->waiting, oldest);
	hang_up(oldest->fd);
	free(oldest);
	if (!q->waiting)
		ev_timer_stop(event_loop, &q->tick);
}

static int accept_next(const struct queue *q)
{
	return accept4(q->listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
}

static void end_queue(struct queue *q)
{
	if (q->listener < 0)
		return;
	(void)shutdown(q->listener, SHUT_RD);
	for (int fd; (fd = accept_next(q)) >= 0;)
		hang_up(fd);
	watch_close(&q->io, &q->listener);
	while (q->waiting)
		let_oldest_go(q);
}

/* Returns NULL if there is none. */
static struct request *add_request(struct queue *q)
{
	const int fd = accept_next(q);
	struct request *added;

	if (fd < 0)
		return NULL;
	q->has_had_any = true;
	added = malloc(sizeof(*added));
	if (!added) {
		hang_up(fd);
		return NULL;
	}
	added->fd = fd;
	added->since_ms = clock_ms();
	streams_mark_output(q->barrier->streams, &added->mark);
	added->fence = carried_fence(q->barrier->carried);
	DL_APPEND(q->waiting, added);
	if (!ev_is_active(&q->tick))
		ev_timer_again(event_loop, &q->tick);
	return added;
}

static bool has_arrived(const struct output_barrier *b, const struct request *r)
{
	return !streams_bytes_before(b->streams, &r->mark) &&
	       carried_has_passed(b->carried, r->fence);
}

/* ------------------------------------------------------------------ unlocks */

static void on_unlock(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)add_request(w->data);
}

static void on_unlock_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct queue *q = w->data;
	struct output_barrier *b = q->barrier;
	const uint64_t missing_bytes = streams_bytes_before(b->streams, &q->waiting->mark);

	b->stalled_seconds = missing_bytes == b->missing_bytes ? b->stalled_seconds + 1 : 1;
	b->missing_bytes = missing_bytes;
	for (const struct request *each = q->waiting; each; each = each->next)
		(void)send(each->fd, "", 1, MSG_NOSIGNAL);
	if (b->stalled_seconds < STALL_SECONDS)
		return;
	daemon_tell_user(b->daemon,
			 "nobody has taken the job's output for %u s, so its unlocks no longer "
			 "wait for that; its lines may mix with those of other writers",
			 b->stalled_seconds);
	end_queue(q);
}

/* ------------------------------------------------------------------ changes */

/* Takes from @r the streams that have held others up for long enough. */
static void pass_late_streams(struct output_barrier *b, struct request *r)
{
	const int64_t late_ms = clock_ms() - CHANGE_MS;

	for (unsigned int i = 0; i < LINK_STREAM_END; i++) {
		const uint64_t bytes =
			r->mark.offsets[i] ? bytes_before(b, i, r->mark.offsets[i]) : 0;

		if (!b->behind_ms[i] && bytes > (r->since_ms > late_ms ? PIPEFUL_BYTES : 0))
			b->behind_ms[i] = r->since_ms;
		if (b->behind_ms[i] && b->behind_ms[i] <= late_ms)
			r->mark.offsets[i] = 0;
	}
}

static void pass_late_output(struct output_barrier *b, struct request *r)
{
	pass_late_streams(b, r);
	if (r->since_ms <= clock_ms() - CHANGE_MS)
		b->late_fence = r->fence;
	if (!carried_has_passed(b->carried, b->late_fence))
		r->fence = 0;
}

/* Returns false if there is none. */
static bool add_change(struct queue *q)
{
	struct request *added = add_request(q);

	if (!added)
		return false;
	(void)unix_send_fd(added->fd, "", 1, q->barrier->under_way, MSG_NOSIGNAL);
	pass_late_output(q->barrier, added);
	return true;
}

static void on_change(struct ev_loop *loop, ev_io *w, int revents)
{
	(void)add_change(w->data);
}

static void on_change_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct queue *q = w->data;

	for (struct request *each = q->waiting; each; each = each->next)
		pass_late_output(q->barrier, each);
}

/* ------------------------------------------------------------------ further output */

static void on_turns(struct ev_loop *loop, ev_io *w, int revents)
{
	((struct output_barrier *)w->data)->has_turns = true;
}

static void on_turn_tick(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct output_barrier *b = w->data;

	pass_late_streams(b, &b->before_next);
}

/* The lane keeps the order among connections, and the job link that of an end of file. */
static bool find_next_turn(struct output_barrier *b)
{
	struct request *r = &b->before_next;

	b->has_next = b->has_turns = b->has_turns && turns_next(&b->next);
	if (!b->has_next)
		return false;
	*r = (struct request){.since_ms = clock_ms()};
	if (b->next.stream != LINK_CONTROL)
		r->fence = lane_mark(streams_lane(b->streams));
	streams_mark_turns(b->streams, b->next.stream, &r->mark);
	if (streams_bytes_before(b->streams, &r->mark) &&
	    streams_has_only_end(b->streams, b->next.stream))
		r->mark = (struct output_mark){.offsets[LINK_CONTROL] =
						       r->mark.offsets[LINK_CONTROL]};
	pass_late_streams(b, r);
	return true;
}

void output_barrier_give_turns(struct output_barrier *b)
{
	const bool is_running = job_copy_is_running(b->copy);

	for (unsigned int i = 0; i < LINK_STREAM_END; i++)
		if (b->behind_ms[i] && !bytes_before(b, i, UINT64_MAX))
			b->behind_ms[i] = 0;
	for (int i = 0; is_running && (b->has_next || (i < TURNS_AT_ONCE && find_next_turn(b)));
	     i++) {
		if (streams_bytes_before(b->streams, &b->before_next.mark) ||
		    !lane_has_reached(streams_lane(b->streams), b->before_next.fence))
			break;
		b->has_next = false;
		if (b->next.stream == LINK_CONTROL)
			carried_take_turn(b->carried, b->next.id);
		else
			streams_take_turn(b->streams, b->next.stream);
	}
}

static void watch_turns(struct output_barrier *b)
{
	const bool is_running = job_copy_is_running(b->copy);

	watch_io(&b->turns, b->turns.fd, is_running && !b->has_next ? EV_READ : 0);
	if (!is_running || !b->has_next)
		ev_timer_stop(event_loop, &b->turn_tick);
	else if (!ev_is_active(&b->turn_tick))
		ev_timer_again(event_loop, &b->turn_tick);
}

/* ------------------------------------------------------------------ the guest */

void output_barrier_before_wait(struct output_barrier *b, bool is_freezing)
{
	/* Only criu, and a copy that has left and is dying, use files while it counts as frozen. */
	const bool is_served = is_freezing || !job_copy_is_frozen(b->copy);
	const bool holds_any = b->unlocks.waiting || b->changes.waiting;

	watch_turns(b);
	if (holds_any && is_freezing) {
		streams_take_output(b->streams);
		carried_serve(b->carried, FLOW_SETTLE);
	} else if (holds_any) {
		streams_hurry(b->streams);
	}
	while (b->unlocks.waiting && (!is_served || has_arrived(b, b->unlocks.waiting))) {
		let_oldest_go(&b->unlocks);
		b->missing_bytes = b->stalled_seconds = 0;
	}
	if (!b->changes.has_had_any)
		return;
	/* First, because the thread that goes on may make its next change at once. */
	set_flag(b, !settle(b));
	while (b->changes.waiting && (!is_served || has_arrived(b, b->changes.waiting)))
		let_oldest_go(&b->changes);
}

void output_barrier_serve_now(struct output_barrier *b)
{
	if (!output_barrier_may_hold(b))
		return;
	while (add_change(&b->changes))
		;
	if (b->changes.waiting)
		streams_take_output(b->streams);
	while (b->changes.waiting && has_arrived(b, b->changes.waiting))
		let_oldest_go(&b->changes);
}

void output_barrier_end(struct output_barrier *b)
{
	end_queue(&b->unlocks);
	end_queue(&b->changes);
}

bool output_barrier_may_hold(const struct output_barrier *b)
{
	return b->changes.listener >= 0;
}

bool output_barrier_holds_unlock(const struct output_barrier *b)
{
	return b->unlocks.waiting;
}

bool output_barrier_has_seen_unlock(const struct output_barrier *b)
{
	return b->unlocks.has_had_any;
}

static void name_output_files(const struct job_copy *c)
{
	struct job_numbers files = {0};

	for (size_t i = 0; i < c->spec->n_descriptors && files.count < JOB_NUMBERS_MAX; i++) {
		const Mosix__Descriptor *d = c->spec->descriptors[i];

		if (d->has_inode && !link_is_input(d->source))
			files.list[files.count++] = d->inode;
	}
	for (size_t i = 0; i < c->spec->n_file_inodes && files.count < JOB_NUMBERS_MAX; i++)
		files.list[files.count++] = c->spec->file_inodes[i];
	job_mark_set_numbers(c->job, JOB_MARK_OUTPUT_FILES, &files);
}

static int listen_at(struct queue *q, enum job_mark mark)
{
	const int fd = job_mark_listen(q->barrier->copy->job, mark);

	if (fd < 0)
		return fd;
	q->listener = fd;
	watch_io(&q->io, fd, EV_READ);
	return 0;
}

int output_barrier_listen(struct output_barrier *b, struct err *e)
{
	int r = 0;

	if (job_copy_is_at_home(b->copy) || b->copy->spec->detach)
		return 0;
	name_output_files(b->copy);
	if ((b->under_way = epoll_create1(EPOLL_CLOEXEC)) < 0 ||
	    (b->flag = eventfd(1, EFD_CLOEXEC | EFD_NONBLOCK)) < 0 || !watch(b, b->flag, EPOLLIN))
		r = -errno;
	if (r == 0)
		r = listen_at(&b->unlocks, JOB_MARK_UNLOCKS);
	if (r == 0)
		r = listen_at(&b->changes, JOB_MARK_CHANGES);
	if (r < 0)
		return err_sys(e, r, "cannot listen for the job's changes to files");
	ev_check_start(event_loop, &b->awake);
	return 0;
}

struct output_barrier *output_barrier_new(const struct job_copy *copy,
					  struct daemon_connection *daemon, struct streams *streams,
					  struct carried *carried)
{
	const int turns = turns_start();
	struct output_barrier *b = turns < 0 ? nullptr : malloc(sizeof(*b));

	if (!b)
		return NULL;
	*b = (struct output_barrier){.copy = copy,
				     .daemon = daemon,
				     .streams = streams,
				     .carried = carried,
				     .unlocks = {.barrier = b, .listener = -1},
				     .changes = {.barrier = b, .listener = -1},
				     .under_way = -1,
				     .flag = -1,
				     .is_raised = true};
	ev_io_init(&b->unlocks.io, on_unlock, -1, 0);
	ev_timer_init(&b->unlocks.tick, on_unlock_tick, 0, 1);
	b->unlocks.io.data = b->unlocks.tick.data = &b->unlocks;
	ev_io_init(&b->changes.io, on_change, -1, 0);
	ev_timer_init(&b->changes.tick, on_change_tick, 0, CHANGE_TICK_SECONDS);
	b->changes.io.data = b->changes.tick.data = &b->changes;
	ev_io_init(&b->turns, on_turns, turns, 0);
	ev_timer_init(&b->turn_tick, on_turn_tick, 0, CHANGE_TICK_SECONDS);
	b->turns.data = b->turn_tick.data = b;
	ev_check_init(&b->awake, on_awake);
	ev_set_priority(&b->awake, EV_MAXPRI);
	b->awake.data = b;
	return b;
}
