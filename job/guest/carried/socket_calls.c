/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the deputy, and puts stand-ins in the place of the job's sockets; see socket_calls.h. */
#include "job/guest/carried/socket_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <utlist.h>
#include <linux/seccomp.h>

#include "ckpt/process/carried_file.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/interface.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/carried/private_net.h"
#include "job/guest/event_loop.h"

#define PAUSE_SECONDS 0.2 /* without requests, for a move */
#define TICK_NSEC 10000000
#define DECOY_MS 1000
#define FULL_TRIES 8 /* at a server whose queue is full */
#define TOO_MANY "it has more connections than it can have on another node"

struct errand {
	uint32_t id, inode;
	struct held_call what;
	bool is_answered;
	int result; /* the job's end of a new stand-in; 0 for listen(); or a negative errno */
	unsigned int tries;
	ev_tstamp asked_at;
	struct errand *prev, *next;
};

struct socket_calls {
	struct carried *carried;
	struct lane *lane;
	struct errand *errands;
	size_t asked_count;
	uint32_t accepting; /* the id of the one listener at which the deputy accepts now, or 0 */
	ev_tstamp paused_until;
};

struct socket_calls *socket_calls_new(struct carried *carried, struct lane *lane)
{
	struct socket_calls *s = malloc(sizeof(*s));

	if (s)
		*s = (struct socket_calls){.carried = carried, .lane = lane};
	return s;
}

static bool has_room(const struct socket_calls *s)
{
	size_t sockets = s->asked_count;

	for (const struct carried_entry *e = NULL; (e = carried_next(s->carried, e));)
		sockets += e->mode != CARRIED_KEPT;
	return sockets < CARRIED_SOCKETS_MAX &&
	       carried_count(s->carried) + s->asked_count < CARRIED_MAX;
}

/* Takes a LANE_RESULT. Returns as carried_add() does. */
static int add_socket(struct socket_calls *s, uint32_t id, int32_t value,
		      const struct socket_facts *facts, const struct carried_entry *listener)
{
	const struct carried_entry model = {.id = id, .home_fd = value, .mode = CARRIED_OWN};
	const int r = value >= 0 && facts ? carried_add(s->carried, &model, facts, listener) : -1;

	if (value < 0 || r >= 0)
		return value < 0 ? value : r;
	lane_tell(s->lane, LANE_CLOSE, id, true);
	return -ENOBUFS;
}

/* -------------------------------------------------------------------------------- accept() */

static void on_accepted(void *arg, uint32_t id, int32_t value, const struct socket_facts *facts)
{
	struct socket_calls *s = arg;
	struct carried_entry *l = carried_find(s->carried, s->accepting);
	const bool fits = l && facts && facts->state >= SOCKET_CONNECTED &&
			  facts->family == l->stand_in.facts.family;

	s->asked_count--;
	s->accepting = 0;
	if (l)
		l->accepts.has_knock =
			false; /* the deputy knocks again if a further client waits */
	if (add_socket(s, id, value, fits ? facts : NULL, l) == 0 && l)
		l->accepts.surplus--;
	if (value == -EMFILE || value == -ENFILE) {
		carried_want_home(s->carried, TOO_MANY);
		s->paused_until = ev_now(event_loop) + PAUSE_SECONDS;
	}
}

static void ask_for_client(struct socket_calls *s, struct carried_entry *l)
{
	if (!has_room(s))
		carried_want_home(s->carried, TOO_MANY);
	if (!has_room(s) || s->accepting || ev_now(event_loop) < s->paused_until)
		return;
	l->accepts.has_knock = false;
	s->accepting = l->id;
	s->asked_count++;
	carried_ask(s->carried,
		    (struct lane_record){.kind = LANE_ACCEPT,
					 .id = carried_new_id(s->carried),
					 .value = (int32_t)l->id},
		    on_accepted, s);
}

/* Runs in a child, because the job could make this call block. */
static int remove_decoy(void *call)
{
	const int fd = socket_request_copy_fd(call);

	return fd < 0 || !netns_is_other(fd) || accept4(fd, NULL, NULL, SOCK_CLOEXEC) < 0 ? -EIO
											  : 0;
}

static uint64_t cpu_ticks(pid_t tid)
{
	_cleanup_free_ char *text = NULL;

	return proc_read(tid, "schedstat", &text) < 0 ? UINT64_MAX
						      : number_after(text, "", 10) / TICK_NSEC;
}

/* A signal or a time limit may have ended its accept(). Returns false if we cannot tell yet. */
static bool check_caller(struct accepts *a)
{
	struct held_call now = {0};

	if (a->caller <= 0 || a->surplus <= 0)
		return true;
	if (!held_call_of(a->caller, &now) && cpu_ticks(a->caller) - a->caller_ticks <= 1)
		return false;
	if (now.number != SYS_accept && now.number != SYS_accept4)
		a->surplus = 0;
	return true;
}

/* A call that must wait does so in the kernel, where signals reach it. */
static int advance_accept(struct socket_calls *s, const struct held_call *call)
{
	struct carried_entry *l =
		carried_find_socket(s->carried, held_call_fd_name(call, call->args[0]).s);
	struct accepts *a;
	bool has_client;

	if (!l || l->stand_in.facts.state != SOCKET_LISTENS)
		return SOCKET_CALL_GOES_ON;
	a = &l->accepts;
	if (a->has_decoy && child_call("mosix-decoy", remove_decoy, (void *)call, DECOY_MS) < 0)
		return SOCKET_CALL_NEEDS_HOME;
	a->has_decoy = false;
	has_client = stand_in_has_client(&l->stand_in);
	/* The job may know of a client whose knock is still on its way. */
	if (!has_client && !a->has_asked && held_call_is_nonblocking(call))
		a->has_knock = a->has_asked = true;
	if (!has_client && a->has_knock)
		ask_for_client(s, l);
	a->is_awaited = !has_client && (a->has_knock || s->accepting == l->id);
	if (a->is_awaited)
		return SOCKET_CALL_WAITS;
	a->has_asked = false;
	if (!has_client && held_call_is_nonblocking(call))
		return -EAGAIN;
	/* If only this thread has called, its earlier call was interrupted. */
	if (a->surplus <= 0 || a->caller == call->tid)
		*a = (struct accepts){.has_knock = a->has_knock,
				      .surplus = -has_client,
				      .caller = call->tid,
				      .caller_ticks = cpu_ticks(call->tid)};
	else
		a->caller = -1;
	a->surplus++;
	return SOCKET_CALL_GOES_ON;
}

static void serve_listener(struct socket_calls *s, struct carried_entry *l)
{
	struct accepts *a = &l->accepts;
	struct stand_in decoy;

	if (!a->has_knock || l->stand_in.facts.state != SOCKET_LISTENS || a->has_decoy ||
	    stand_in_has_client(&l->stand_in))
		return;
	if (s->accepting == l->id || !check_caller(a))
		return;
	if (a->surplus > 0 || a->is_awaited) {
		ask_for_client(s, l);
		return;
	}
	a->has_decoy = stand_in_dial(&decoy, &l->stand_in, NULL) == 0;
	stand_in_done(&decoy);
	/* So that a listener which takes no decoy does not stall us again and again. */
	a->is_awaited = !a->has_decoy;
}

/* ------------------------------------------------------------ connect(), bind(), listen() */

static void forget(struct socket_calls *s, struct errand *e)
{
	if (e->what.number != SYS_listen)
		fd_close(e->result);
	DL_DELETE(s->errands, e);
	free(e);
}

static void on_result(void *arg, uint32_t id, int32_t value, const struct socket_facts *facts)
{
	struct socket_calls *s = arg;
	struct errand *e;

	s->asked_count--;
	DL_SEARCH_SCALAR(s->errands, e, id, id);
	if (!e)
		return;
	e->is_answered = true;
	e->result = e->what.number == SYS_listen ? value : add_socket(s, id, value, facts, NULL);
}

/* The server gets what the job has written before, and a port that it has closed is free. */
static bool send_request(struct socket_calls *s, struct errand *e, const struct socket_request *r)
{
	struct lane_record record = {.kind = e->what.number == SYS_bind ? LANE_BIND : LANE_CONNECT,
				     .id = carried_new_id(s->carried),
				     .data = &r->call,
				     .len = offsetof(struct lane_call, directory) +
					    strnlen(r->call.directory, PATH_MAX)};
	struct private_net *net = private_net_common();
	const struct carried_entry *bound;

	private_net_unref(net);
	carried_flush(s->carried);
	bound = carried_find_inode(s->carried, r->inode, true);
	if (!net || !has_room(s) || (r->is_stand_in && !bound))
		return false;
	record.value = bound ? (int32_t)bound->id : 0;
	if (bound && e->what.number == SYS_listen)
		record = (struct lane_record){
			.kind = LANE_LISTEN, .id = bound->id, .value = (int32_t)e->what.args[1]};
	e->id = record.id;
	e->is_answered = false;
	e->asked_at = ev_now(event_loop);
	e->tries++;
	s->asked_count++;
	carried_ask(s->carried, record, on_result, s);
	return true;
}

static int start_listening(const struct socket_calls *s, const struct errand *e)
{
	struct carried_entry *l = carried_find(s->carried, e->id);
	_cleanup_fd_ int fd = socket_request_copy_fd(&e->what);

	return l && fd >= 0 ? stand_in_listen(&l->stand_in, fd) : -EBADF;
}

int socket_call_replace(const struct socket_call *call, int fd, bool closes_on_exec)
{
	struct seccomp_notif_addfd order = {.id = call->id,
					    .flags = SECCOMP_ADDFD_FLAG_SETFD,
					    .srcfd = (uint32_t)fd,
					    .newfd = (uint32_t)call->what->args[0],
					    .newfd_flags = closes_on_exec ? O_CLOEXEC : 0};

	return TEMP_FAILURE_RETRY(ioctl(call->listener, SECCOMP_IOCTL_NOTIF_ADDFD, &order)) < 0
		       ? -errno
		       : 0;
}

static int replace_socket(const struct errand *e, const struct socket_call *call)
{
	const struct socket_facts *f = &call->request->call.socket;
	const int r = socket_call_replace(call, e->result, call->request->closes_on_exec);

	if (r < 0)
		return r == -ENOENT || r == -ESRCH ? SOCKET_CALL_WAITS : r;
	return e->what.number == SYS_connect && f->family != AF_UNIX && f->is_nonblocking
		       ? -EINPROGRESS
		       : 0;
}

/* These errors are the deputy's own. */
static bool needs_home(int error)
{
	return error == -EXDEV || error == -EMFILE || error == -ENFILE;
}

static int conclude(struct socket_calls *s, struct errand *e, const struct socket_call *call)
{
	if (e->result == -EINPROGRESS)
		return SOCKET_CALL_FINDS_NO_ROOM;
	if (e->result == -EAGAIN && !call->request->call.socket.is_nonblocking) {
		if (ev_now(event_loop) < e->asked_at + PAUSE_SECONDS)
			return SOCKET_CALL_WAITS;
		return e->tries < FULL_TRIES && send_request(s, e, call->request)
			       ? SOCKET_CALL_WAITS
			       : SOCKET_CALL_FINDS_NO_ROOM;
	}
	if (e->result < 0)
		return needs_home(e->result) ? SOCKET_CALL_NEEDS_HOME : e->result;
	return e->what.number == SYS_listen ? start_listening(s, e) : replace_socket(e, call);
}

int socket_calls_advance(struct socket_calls *s, const struct socket_call *call)
{
	int outcome = SOCKET_CALL_WAITS;
	struct errand *e;

	if (!call->request)
		return advance_accept(s, call->what);
	DL_SEARCH_SCALAR(s->errands, e, inode, call->request->inode);
	if (!e && ev_now(event_loop) >= s->paused_until) {
		e = malloc(sizeof(*e));
		if (!e)
			return SOCKET_CALL_NEEDS_HOME;
		*e = (struct errand){
			.inode = call->request->inode, .what = *call->what, .result = -1};
		DL_APPEND(s->errands, e);
		if (!send_request(s, e, call->request))
			outcome = SOCKET_CALL_NEEDS_HOME;
	} else if (e && e->is_answered) {
		outcome = conclude(s, e, call);
	}
	if (outcome != SOCKET_CALL_WAITS)
		forget(s, e);
	return outcome;
}

void socket_calls_serve(struct socket_calls *s)
{
	struct errand *e, *next;

	DL_FOREACH_SAFE (s->errands, e, next)
		if (e->is_answered && number_after(held_call_fd_name(&e->what, e->what.args[0]).s,
						   "[", 10) != e->inode)
			forget(s, e);
	for (struct carried_entry *l = NULL; (l = carried_next(s->carried, l));)
		serve_listener(s, l);
}

bool socket_calls_let_go(struct socket_calls *s)
{
	if (!s->errands && !s->accepting)
		return true;
	s->paused_until = ev_time() + PAUSE_SECONDS;
	return false;
}
