/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Accepts the job's lookups of users and groups, and relays them to home; see user_names.h. */
#include "job/guest/user_names.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <utlist.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/sockets/name_service.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "job/guest/event_loop.h"
#include "job/names/nscd.h"

#define REPEAT_SECONDS 0.5
#define LOOKUPS_MAX 512
#define HOLD_MS 1000

struct lookup {
	struct lookup *next;
	struct user_names *names;
	ev_io io;
	int fd;
	uint64_t serial; /* 0 until the request is complete */
	ev_tstamp asked_at;
	bool is_held; /* see hold_late_clients() */
	size_t len;
	uint8_t request[NSCD_REQUEST_MAX + 1];
};

struct user_names {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	int listener;
	ev_io io;
	ev_timer repeat; /* runs while there are lookups */
	struct lookup *lookups;
	unsigned int count;
	uint64_t serial;
};

static void lookup_free(struct lookup *l)
{
	struct user_names *n = l->names;

	LL_DELETE(n->lookups, l);
	watch_close(&l->io, &l->fd);
	free(l);
	n->count--;
	watch_io(&n->io, n->listener, EV_READ);
}

static void ask_home(struct lookup *l)
{
	daemon_ask_names(l->names->daemon, MOSIX__LOOKUP_KIND__LOOKUP_USER, l->serial, l->request,
			 l->len);
}

void user_names_on_reply(struct user_names *n, const Mosix__NameLookup *m)
{
	struct lookup *l;

	LL_SEARCH_SCALAR(n->lookups, l, serial, m->serial);
	if (!l || !m->serial)
		return;
	/* Queue the whole reply at once, so that the job can move before it has read it. */
	(void)socket_set_int(l->fd, SOL_SOCKET, SO_SNDBUFFORCE, NSCD_REPLY_MAX);
	(void)send(l->fd, m->data.data, m->data.len, MSG_NOSIGNAL);
	lookup_free(l);
}

static void on_request(struct ev_loop *loop, ev_io *w, int revents)
{
	struct lookup *l = w->data;
	const ssize_t got = recv(l->fd, l->request + l->len, sizeof(l->request) - l->len, 0);
	struct nscd_request q;
	int r = -ECONNRESET;

	if (got < 0 && errno == EAGAIN)
		return;
	if (got > 0 && !l->serial) {
		l->len += (size_t)got;
		r = nscd_parse(l->request, l->len, &q);
	}
	if (r == 0) {
		l->serial = ++l->names->serial;
		l->asked_at = ev_now(loop);
		ask_home(l);
	} else if (r != -EAGAIN) {
		lookup_free(l);
	}
}

static void on_client(struct ev_loop *loop, ev_io *w, int revents)
{
	struct user_names *n = w->data;
	const int fd = accept4(n->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct lookup *l = fd < 0 ? NULL : calloc(1, sizeof(*l));

	if (!l) {
		fd_close(fd);
		return;
	}
	l->names = n;
	l->fd = fd;
	ev_io_init(&l->io, on_request, fd, EV_READ);
	l->io.data = l;
	ev_io_start(loop, &l->io);
	LL_PREPEND(n->lookups, l);
	if (++n->count == LOOKUPS_MAX)
		ev_io_stop(loop, w);
	if (!ev_is_active(&n->repeat))
		ev_timer_again(loop, &n->repeat);
}

static int block_socket(void *arg, pid_t pid, int number, int fd)
{
	if (name_service_is_guest(fd))
		(void)fd_set_nonblock(fd, false);
	return 0;
}

static int block_sockets(void *cgroup)
{
	return snapshot_each_socket(cgroup, block_socket, NULL);
}

static bool is_late(const struct lookup *l)
{
	return l->serial && ev_now(event_loop) - l->asked_at >= REPEAT_SECONDS;
}

/*
 * glibc polls only five seconds for a reply, and then finds that the user does not exist. So we
 * make its socket blocking, and end the poll with an urgent byte. Its read() skips that byte, and
 * waits for the reply without a limit.
 */
static void hold_late_clients(struct user_names *n)
{
	bool are_blocking = false;

	for (struct lookup *l = n->lookups; l; l = l->next) {
		if (l->is_held || !is_late(l))
			continue;
		if (!are_blocking &&
		    child_call("mosix-hold", block_sockets, n->copy->cgroup, HOLD_MS) < 0)
			return;
		are_blocking = l->is_held = true;
		(void)send(l->fd, "", 1, MSG_OOB | MSG_NOSIGNAL);
	}
}

static void on_repeat(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct user_names *n = w->data;

	if (!n->lookups)
		ev_timer_stop(loop, w);
	for (struct lookup *l = n->lookups; l; l = l->next)
		if (is_late(l))
			ask_home(l);
	/* A frozen client looks for its reply before it looks at the time. */
	if (!job_copy_is_frozen(n->copy))
		hold_late_clients(n);
}

int user_names_listen(struct user_names *n, struct err *e)
{
	char dir[PATH_MAX], path[PATH_MAX];
	int r;

	snprintf(dir, sizeof(dir), "%s" NAME_SERVICE_GUEST_DIR, n->copy->container.dir);
	snprintf(path, sizeof(path), "%s" NAME_SERVICE_GUEST_SOCKET, n->copy->container.dir);
	r = mkdir(dir, 0755) < 0 || chmod(dir, 0755) < 0 ? -errno : unix_listen(path, 0666);
	if (r >= 0) {
		n->listener = r;
		r = fd_set_nonblock(n->listener, true);
	}
	if (r < 0)
		return err_sys(e, r, "cannot listen for the job's lookups of users at %s", path);
	watch_io(&n->io, n->listener, EV_READ);
	return 0;
}

struct user_names *user_names_new(const struct job_copy *copy, struct daemon_connection *daemon)
{
	struct user_names *n = malloc(sizeof(*n));

	if (!n)
		return NULL;
	*n = (struct user_names){.copy = copy, .daemon = daemon, .listener = -1};
	ev_io_init(&n->io, on_client, -1, 0);
	ev_timer_init(&n->repeat, on_repeat, 0., REPEAT_SECONDS);
	n->io.data = n->repeat.data = n;
	return n;
}
