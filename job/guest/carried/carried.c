/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches the stand-ins, and dispatches the lane's records; see carried.h. */
#include "job/guest/carried/carried.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/cgroup.h"
#include "job/guest/event_loop.h"
#include "job/guest/turns.h"
#include "job/link/pull_cause.h"
#include "policy/family/talk.h"

/* No event says that the job has read or closed, so we look, ever more rarely. */
#define LOOK_FIRST_SECONDS 0.001
#define LOOK_LAST_SECONDS 0.25
/* The kernel doubles this. All that waits then fits into one record, so no write is torn. */
#define SHARED_BUFFER_BYTES (10 << 10)
#define FORWARDED_TURNS 2 /* such a call also needs a process that copies its data */
#define BLOCKED_SECONDS 10
#define PASSED "it gets a descriptor, credentials or urgent data through a socket" PULL_WAITS_TEXT
#define CHATTY "it talks more than it computes"

struct entry {
	struct carried_entry public; /* first */
	ev_io io;
	int watch; /* of inotify, for CARRIED_KEPT; 0 once the job has closed that */
	bool is_due, needs_home;
	struct entry *prev, *next;
};

struct request {
	uint32_t id;
	carried_result_fn *done;
	void *arg;
	struct request *prev, *next;
};

struct carried {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct lane *lane;
	int inotify;
	void (*take_events)(struct carried *c);
	struct entry *entries;
	size_t count;
	uint32_t last_id;
	struct request *requests; /* oldest first */
	struct fifo payload;      /* of the next result */
	ev_timer look;
	int32_t blocked;         /* enum lane_blocked */
	ev_tstamp blocked_since; /* 0 once the user knows */
	struct {
		uint64_t asked, answered, passed;
		uint64_t lane_mark; /* after the last one */
	} fences;
	bool has_failed;
	const char *wish;

	struct socket_talk talk; /* since @talk_began */
	uint64_t vain_calls, talk_cpu_usec;
	ev_tstamp talk_began;
	unsigned int talk_score;
};

/* The job would wait for ever, or miss data. */
static void fail(struct carried *c, const char *why)
{
	if (!c->has_failed)
		daemon_tell_user(c->daemon, "the job is killed, because %s", why);
	c->has_failed = true;
	(void)cgroup_kill(c->copy->cgroup, 0);
}

static void look_soon(struct carried *c)
{
	if (ev_is_active(&c->look) && c->look.repeat <= LOOK_FIRST_SECONDS)
		return;
	c->look.repeat = LOOK_FIRST_SECONDS;
	ev_timer_again(event_loop, &c->look);
}

/* ------------------------------------------------------------------------------- entries */

static bool is_connection(const struct entry *e)
{
	return e->public.flow.id;
}

static void on_ready(struct ev_loop *loop, ev_io *w, int revents)
{
	((struct entry *)w->data)->is_due = true;
}

static void drop(struct carried *c, struct entry *e)
{
	ev_io_stop(event_loop, &e->io);
	socket_flow_done(&e->public.flow);
	stand_in_done(&e->public.stand_in);
	DL_DELETE(c->entries, e);
	c->count--;
	free(e);
}

static bool is_closed(const struct carried *c, struct entry *e)
{
	if (!c->copy->init)
		return true;
	return e->public.mode == CARRIED_KEPT
		       ? !e->watch
		       : stand_in_look(&e->public.stand_in, &(size_t){0}) == STAND_IN_CLOSED;
}

/* Drops no connection. */
static void tell_closes(struct carried *c)
{
	struct entry *e, *next;

	DL_FOREACH_SAFE (c->entries, e, next) {
		if (!is_connection(e) && is_closed(c, e)) {
			lane_tell(c->lane, LANE_CLOSE, e->public.id, 0);
			/* The job's next line may say that its port is free. */
			if (e->public.mode == CARRIED_OWN)
				lane_set_barrier(c->lane);
			drop(c, e);
		}
	}
}

/*
 * A port or a lock is free at home before anybody there hears more of the job. The job may have
 * closed it just before the write that we have read, so we must look after the read.
 */
static void before_output(void *arg)
{
	struct carried *c = arg;
	const struct entry *kept;

	DL_SEARCH_SCALAR(c->entries, kept, public.mode, CARRIED_KEPT);
	if (kept)
		c->take_events(c);
	tell_closes(c);
}

static int make_blank(const struct carried *c, struct entry *e)
{
	_cleanup_fd_ int fd = stand_in_make_blank();
	struct stat st;

	if (fd < 0)
		return fd;
	e->watch = inotify_add_watch(c->inotify, fd_link(fd).s, IN_CLOSE_WRITE | IN_OPEN);
	if (e->watch < 0 || fstat(fd, &st) < 0)
		return -errno;
	e->public.stand_in.inode = (uint32_t)st.st_ino;
	return steal_fd(&fd);
}

int carried_add(struct carried *c, const struct carried_entry *model,
		const struct socket_facts *facts, const struct carried_entry *listener)
{
	const struct ucred owner = {.uid = c->copy->spec->uid, .gid = c->copy->spec->gid};
	struct entry *e = malloc(sizeof(*e));
	struct stand_in *s;
	int fd;

	if (!e)
		return -ENOMEM;
	*e = (struct entry){.public = *model};
	s = &e->public.stand_in;
	*s = STAND_IN_NONE;
	ev_io_init(&e->io, on_ready, -1, 0);
	e->io.data = e;
	DL_APPEND(c->entries, e);
	c->count++;
	if (model->mode == CARRIED_KEPT)
		fd = make_blank(c, e);
	else if (listener)
		fd = stand_in_dial(s, &listener->stand_in, facts);
	else
		fd = stand_in_make(s, facts, owner);
	if (fd < 0) {
		drop(c, e);
		return fd;
	}
	if (model->mode == CARRIED_SHARED)
		(void)socket_set_int(fd, SOL_SOCKET, SO_SNDBUF, SHARED_BUFFER_BYTES);
	if (s->facts.state >= SOCKET_CONNECTED)
		e->public.flow = (struct socket_flow){.lane = c->lane,
						      .id = model->id,
						      .stand_in = s,
						      .talk = &c->talk,
						      .cgroup = c->copy->cgroup,
						      .arg = c};
	if (is_connection(e) && turns_watch(s->fd, EPOLLIN, (struct turn){LINK_CONTROL, model->id}))
		fail(c, "its node cannot watch more sockets");
	/* Standard output rather precedes the end of a lock, as in a pipe. */
	if (model->mode == CARRIED_OWN)
		e->public.flow.before_output = before_output;
	look_soon(c);
	return fd;
}

uint32_t carried_new_id(struct carried *c)
{
	do
		c->last_id = c->last_id % INT32_MAX + 1;
	while (carried_find(c, c->last_id));
	return c->last_id;
}

size_t carried_count(const struct carried *c)
{
	return c->count;
}

struct carried_entry *carried_next(const struct carried *c, const struct carried_entry *e)
{
	return (struct carried_entry *)(e ? ((const struct entry *)e)->next : c->entries);
}

struct carried_entry *carried_find(const struct carried *c, uint32_t id)
{
	struct entry *e;

	DL_SEARCH_SCALAR(c->entries, e, public.id, id);
	return (struct carried_entry *)e;
}

struct carried_entry *carried_find_inode(const struct carried *c, uint64_t inode, bool is_socket)
{
	for (struct carried_entry *e = NULL; (e = carried_next(c, e));) {
		if (is_socket == (e->mode == CARRIED_KEPT))
			continue;
		if (!e->stand_in.inode)
			(void)stand_in_look(&e->stand_in, &(size_t){0});
		if (e->stand_in.inode == (uint32_t)inode)
			return e;
	}
	return NULL;
}

struct carried_entry *carried_find_socket(const struct carried *c, const char *name)
{
	return strncmp(name, "socket:[", strlen("socket:[")) != 0
		       ? NULL
		       : carried_find_inode(c, number_after(name, "[", 10), true);
}

void carried_note_event(struct carried *c, const struct inotify_event *event)
{
	struct entry *e;

	DL_SEARCH_SCALAR(c->entries, e, watch, event->wd);
	if (e && event->mask & IN_OPEN)
		fail(c, "it has opened an inherited descriptor through /dev/fd or /proc, and could "
			"not come home for that; do not use --spread for this program");
	if (e && event->mask & IN_CLOSE_WRITE)
		e->watch = 0;
}

/* ------------------------------------------------------------------------------- serving */

static void serve_entries(struct carried *c, enum flow_pace pace)
{
	struct entry *e, *next;

	tell_closes(c);
	for (e = c->entries; e; e = next) {
		const bool is_due = is_connection(e) && (e->is_due || pace != FLOW_AS_USUAL);
		const bool is_open = !is_due || socket_flow_serve(&e->public.flow, pace);

		next = e->next; /* only now, because before_output() drops entries */
		e->is_due = false;
		if (e->public.stand_in.fd < 0)
			ev_io_stop(event_loop, &e->io);
		if (e->public.flow.has_lost_extras)
			fail(c,
			     "a process has passed a descriptor to its home; mosix-run -h keeps a "
			     "job at home");
		if (!is_open)
			drop(c, e);
	}
}

void carried_take_turn(struct carried *c, uint32_t id)
{
	struct entry *e = (struct entry *)carried_find(c, id);

	if (!e || c->has_failed)
		return;
	FAIL_POINT("guest/sockets-due");
	e->is_due = e->public.flow.has_turn = true;
	serve_entries(c, FLOW_AS_USUAL);
	look_soon(c);
}

void carried_flush(struct carried *c)
{
	struct entry *e;

	DL_FOREACH (c->entries, e) {
		struct socket_flow *f = &e->public.flow;

		f->has_turn |= is_connection(e) && fd_poll(e->public.stand_in.fd, POLLIN, 0);
		e->is_due |= f->has_turn || socket_flow_needs_looks(f);
	}
	serve_entries(c, FLOW_AS_USUAL);
}

bool carried_has_output(const struct carried *c)
{
	const struct entry *e;

	DL_FOREACH (c->entries, e)
		if (is_connection(e) &&
		    (!lane_has_reached(c->lane, e->public.flow.output_mark) ||
		     (!e->public.flow.has_read_all && fd_poll(e->public.stand_in.fd, POLLIN, 0))))
			return true;
	return false;
}

void carried_ask(struct carried *c, struct lane_record request, carried_result_fn *done, void *arg)
{
	struct request *r = malloc(sizeof(*r));
	bool is_fenced;

	if (!r) {
		fail(c, "its node has no memory for its sockets");
		return;
	}
	*r = (struct request){.id = request.id, .done = done, .arg = arg};
	DL_APPEND(c->requests, r);
	/* A look at an output file changes nothing, so it needs no fence. */
	is_fenced = request.kind == LANE_FORWARD && !request.id && carried_is_fenced(c);
	lane_send(c->lane, request);
	if (is_fenced)
		c->fences.lane_mark = lane_mark(c->lane);
}

void carried_send_payload(struct carried *c, const void *data, size_t len)
{
	lane_send_payload(c->lane, data, len);
}

struct fifo carried_take_payload(struct carried *c)
{
	const struct fifo payload = c->payload;

	c->payload = (struct fifo){0};
	return payload;
}

static void on_fence(void *arg, uint32_t id, int32_t value, const struct socket_facts *unused)
{
	((struct carried *)arg)->fences.answered++;
}

uint64_t carried_fence(struct carried *c)
{
	if (!lane_epoch(c->lane) || job_copy_is_at_home(c->copy))
		return 0;
	if (job_copy_is_running(c->copy))
		carried_flush(c);
	/* A window may be too small for many short writes that the real socket would take. */
	for (struct carried_entry *e = NULL; (e = carried_next(c, e));)
		if (e->mode == CARRIED_SHARED || (e->flow.has_turn && !carried_is_blocked(c)))
			socket_flow_flush(&e->flow);
	if (lane_mark(c->lane) != c->fences.lane_mark) {
		carried_ask(c, (struct lane_record){.kind = LANE_SYNC}, on_fence, c);
		c->fences.lane_mark = lane_mark(c->lane);
		c->fences.asked++;
	}
	return c->fences.asked;
}

bool carried_has_passed(const struct carried *c, uint64_t fence)
{
	return c->has_failed || c->fences.passed >= fence;
}

bool carried_is_fenced(const struct carried *c)
{
	return c->fences.lane_mark == lane_mark(c->lane) && c->fences.passed == c->fences.asked;
}

static int take_result(struct carried *c, const struct lane_record *record)
{
	_cleanup_free_ struct request *r = c->requests;
	struct socket_facts facts = {0};

	if (!r)
		return -EPROTO;
	DL_DELETE(c->requests, r);
	if (record->len == sizeof(facts))
		memcpy(&facts, record->data, sizeof(facts));
	r->done(r->arg, r->id, MAX(record->value, -EHWPOISON),
		socket_facts_are_valid(&facts) ? &facts : NULL);
	return record->id == r->id ? 0 : -EPROTO;
}

/* A record may have crossed the LANE_CLOSE of its entry. */
static int take_record(struct carried *c, const struct lane_record *r)
{
	struct entry *e = (struct entry *)carried_find(c, r->id);

	if (r->kind == LANE_RESULT)
		return take_result(c, r);
	if (r->kind == LANE_PAYLOAD && r->len)
		return fifo_put(&c->payload, r->data, r->len, LANE_PAYLOAD_MAX + sizeof(int64_t));
	if (r->kind == LANE_BLOCKED) {
		c->blocked = r->value;
		c->blocked_since = ev_now(event_loop);
	}
	if (!e)
		return 0;
	e->is_due = true;
	if (r->kind == LANE_KNOCK) {
		e->public.accepts.has_knock = true;
		return 0;
	}
	if (r->kind == LANE_NEEDS_HOME && is_connection(e)) {
		e->needs_home = true;
		return 0;
	}
	return is_connection(e) && r->kind >= LANE_DATA && r->kind <= LANE_END
		       ? socket_flow_take(&e->public.flow, r)
		       : -EPROTO;
}

static void weigh_talk(struct carried *c)
{
	const uint64_t before = c->talk_cpu_usec;
	const struct talk_period period = {
		.ms = (uint64_t)((ev_now(event_loop) - c->talk_began) * 1000),
		.bytes = c->talk.bytes,
		.turns = c->talk.turns,
		.held_calls = c->vain_calls,
	};

	if (period.ms < TALK_PERIOD_MS || cgroup_cpu_usec(c->copy->cgroup, &c->talk_cpu_usec) < 0)
		return;
	if (talk_is_too_much(&c->talk_score, &period, (c->talk_cpu_usec - before) / 1000) &&
	    !c->copy->spec->lock)
		carried_want_home(c, CHATTY);
	c->talk = (struct socket_talk){0};
	c->vain_calls = 0;
	c->talk_began = ev_now(event_loop);
}

void carried_count_call(struct carried *c)
{
	c->vain_calls++;
}

void carried_count_forwarded(struct carried *c, uint64_t bytes)
{
	c->talk.turns += FORWARDED_TURNS;
	c->talk.bytes += bytes;
}

void carried_serve(struct carried *c, enum flow_pace pace)
{
	const uint64_t mark = lane_mark(c->lane);
	struct lane_record record;
	int r = 0;

	if (!lane_epoch(c->lane) || c->has_failed)
		return;
	while (r == 0 && lane_next(c->lane, &record)) {
		r = take_record(c, &record);
		lane_done(c->lane, &record);
		if (!(c->blocked & LANE_BLOCKED_SHARED))
			c->fences.passed = c->fences.answered;
		look_soon(c);
	}
	serve_entries(c, c->copy->init ? pace : FLOW_FLUSH);
	if (mark != lane_mark(c->lane))
		look_soon(c);
	if (r < 0 || lane_error(c->lane) < 0)
		fail(c, "its sockets cannot be carried: memory is short, or its deputy is faulty");
	weigh_talk(c);
}

static bool needs_looks(const struct entry *e)
{
	return is_connection(e) ? socket_flow_needs_looks(&e->public.flow)
				: e->public.mode != CARRIED_KEPT;
}

static void on_look(struct ev_loop *loop, ev_timer *w, int revents)
{
	const struct carried *c = w->data;
	struct entry *e;

	DL_FOREACH (c->entries, e)
		e->is_due |= needs_looks(e);
	w->repeat = MIN(w->repeat * 1.5, LOOK_LAST_SECONDS);
}

void carried_watch(struct carried *c)
{
	const bool is_on = job_copy_is_running(c->copy) && !c->has_failed;
	bool must_look = false;
	struct entry *e;

	DL_FOREACH (c->entries, e) {
		must_look |= is_on && needs_looks(e);
		if (is_connection(e))
			watch_poll(&e->io, is_on ? e->public.stand_in.fd : -1,
				   socket_flow_events(&e->public.flow));
	}
	if (!must_look)
		ev_timer_stop(event_loop, &c->look);
	else if (!ev_is_active(&c->look))
		look_soon(c);
}

bool carried_may_need_home(const struct carried *c)
{
	for (const struct carried_entry *e = NULL; (e = carried_next(c, e));) {
		const struct socket_facts *f = &e->stand_in.facts;

		if (e->is_spare)
			continue;
		if (e->mode != CARRIED_OWN || f->family == AF_UNIX || f->state == SOCKET_BOUND ||
		    (f->state == SOCKET_LISTENS && socket_name_is_any(&f->local)))
			return true;
	}
	return false;
}

bool carried_is_blocked(const struct carried *c)
{
	return c->blocked & LANE_BLOCKED_OPEN;
}

/* The job may have passed a stand-in to a process of this node, which must not keep it alive. */
bool carried_is_finished(const struct carried *c)
{
	struct entry *e;

	DL_FOREACH (c->entries, e)
		if (is_connection(e) && !c->has_failed && socket_flow_has_output(&e->public.flow))
			return false;
	return c->has_failed || lane_has_reached(c->lane, lane_mark(c->lane));
}

/* --------------------------------------------------------------------------------- pulls */

void carried_want_home(struct carried *c, const char *why)
{
	c->wish = why;
}

bool carried_allows_pull(struct carried *c, const char *why)
{
	if (!carried_is_blocked(c))
		return true;
	if (why != c->wish && c->blocked_since > 0 &&
	    ev_now(event_loop) > c->blocked_since + BLOCKED_SECONDS) {
		c->blocked_since = 0;
		daemon_tell_user(c->daemon,
				 "%s; it waits to come home until a peer has read its output from "
				 "a full socket",
				 why);
	}
	return false;
}

bool carried_needs_home(const struct carried *c)
{
	const struct entry *e;

	DL_SEARCH_SCALAR(c->entries, e, needs_home, true);
	return e;
}

const char *carried_find_wish(const struct carried *c)
{
	return carried_needs_home(c) ? PASSED : c->wish;
}

void carried_give_up(struct carried *c)
{
	c->wish = NULL;
}

/* -------------------------------------------------------------------------------- set-up */

void carried_prepare(struct carried *c, int inotify, void (*take_events)(struct carried *c))
{
	c->inotify = inotify;
	c->take_events = take_events;
}

struct carried *carried_new(const struct job_copy *copy, struct daemon_connection *daemon,
			    struct lane *lane)
{
	struct carried *c = malloc(sizeof(*c));

	if (!c)
		return NULL;
	*c = (struct carried){.copy = copy, .daemon = daemon, .lane = lane, .inotify = -1};
	ev_timer_init(&c->look, on_look, 0, 0);
	c->look.data = c;
	return c;
}
