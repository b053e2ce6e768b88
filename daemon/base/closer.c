/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a disk task for each descriptor, and counts each user's; see closer.h. */
#include "daemon/base/closer.h"

#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <utlist.h>

#include "common/fd.h"
#include "common/user_count.h"
#include "daemon/base/storage/disk_task.h"
#include "daemon/base/user_share.h"
#include "daemon/base/watchers.h"

/* All of a user's deputies may get their jobs in one turn of the loop. */
#define THREADS_PER_USER (2 * USER_DEPUTIES_MAX)
#define RETRY_SECONDS 1.0

struct closing {
	struct disk_task task;
	int fd;
	uid_t user;
	struct closing *next;
};

static struct ev_loop *main_loop;
static struct user_count *threads;
static struct closing *waiting; /* for a thread */
static struct ev_timer retry;

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int revents);

static void postpone(struct closing *c)
{
	if (!waiting)
		timer_start(main_loop, &retry, on_retry, NULL, RETRY_SECONDS, 0.0);
	LL_PREPEND(waiting, c);
}

static void start(struct closing *c)
{
	if (user_count_add(&threads, c->user, THREADS_PER_USER))
		disk_task_start(&c->task);
	else
		postpone(c);
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct closing *list = waiting, *c, *next;

	waiting = NULL;
	LL_FOREACH_SAFE (list, c, next)
		start(c);
}

static int close_in_thread(void *arg)
{
	const struct closing *c = arg;

	fd_close(c->fd);
	return 0;
}

static void on_closed(void *arg, int r)
{
	struct closing *c = arg;

	user_count_remove(&threads, c->user);
	if (r < 0)
		postpone(c);
	else
		free(c);
}

void closer_start(struct ev_loop *loop)
{
	main_loop = loop;
}

void closer_take(int fd, uid_t user)
{
	struct closing *c = fd < 0 || !main_loop ? NULL : malloc(sizeof(*c));

	if (!c) {
		fd_close(fd);
		return;
	}
	*c = (struct closing){
		.task = {.loop = main_loop, .work = close_in_thread, .done = on_closed, .arg = c},
		.fd = fd,
		.user = user};
	start(c);
}

void closer_take_connection(int fd, uid_t user)
{
	int unread = 0;

	/* After shutdown() nothing more can arrive. */
	if (socket_get_int(fd, SOL_SOCKET, SO_DOMAIN) == AF_UNIX &&
	    (shutdown(fd, SHUT_RD) < 0 || ioctl(fd, FIONREAD, &unread) < 0 || unread))
		closer_take(fd, user);
	else
		fd_close(fd);
}

static bool has_room(uid_t user)
{
	return user == 0 || user_count_get(threads, user) < THREADS_PER_USER;
}

const struct stream_guard closer_guard = {
	.close_passed = closer_take,
	.close_socket = closer_take_connection,
	.may_read = has_room,
};
