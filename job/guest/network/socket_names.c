/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores the names of the job's unix sockets; see socket_names.h. */
#include "job/guest/network/socket_names.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/sockets/named_sockets.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/child.h"
#include "job/guest/event_loop.h"

/* An unreachable node gives up its copy long before this time has passed. */
#define BACK_SECONDS TEST_NUMBER("guest/sockets-seconds", 15)
#define HANG_SECONDS 60
#define ARRIVAL_MS 1000

struct socket_names {
	const struct job_copy *copy;
	ev_timer timer; /* runs until the names may be restored */
	ev_io io;       /* watches the child that restores them */
	pid_t pid;      /* of that child; 0 = none */
	int pidfd;
};

static void on_renamer_exit(struct ev_loop *loop, ev_io *w, int revents)
{
	struct socket_names *s = w->data;

	watch_close(&s->io, &s->pidfd);
	s->pid = 0;
}

static void fork_renamer(struct socket_names *s)
{
	/* Hold no descriptor whose close others wait for: home's files may hang. */
	s->pid = child_fork(&(struct child_setup){.close_fds = true}, &s->pidfd);
	if (s->pid == 0) {
		signal(SIGALRM, SIG_DFL);
		alarm(HANG_SECONDS);
		named_sockets_move_back(s->copy->init, s->copy->cgroup);
		_exit(0);
	}
	if (s->pid < 0)
		s->pid = 0;
	else
		watch_io(&s->io, s->pidfd, EV_READ);
}

static void start_renamer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct socket_names *s = w->data;

	ev_timer_stop(loop, w);
	if (s->copy->init)
		fork_renamer(s);
}

static int has_path(void *arg, pid_t pid, int number, int fd)
{
	struct sockaddr_un a = {0};
	socklen_t len = sizeof(a);

	return getsockname(fd, (struct sockaddr *)&a, &len) == 0 && a.sun_family == AF_UNIX &&
	       a.sun_path[0];
}

/* The source removes the second names too, but by then the job may have tried an rmdir(). */
void socket_names_arrive(struct socket_names *s)
{
	if (snapshot_each_socket(s->copy->cgroup, has_path, NULL) <= 0)
		return;
	fork_renamer(s);
	if (s->pid)
		(void)poll(&(struct pollfd){.fd = s->pidfd, .events = POLLIN}, 1, ARRIVAL_MS);
}

void socket_names_schedule(struct socket_names *s)
{
	s->timer.repeat = BACK_SECONDS;
	ev_timer_again(event_loop, &s->timer);
}

void socket_names_stop(struct socket_names *s)
{
	ev_timer_stop(event_loop, &s->timer);
	if (s->pid)
		pidfd_send_signal(s->pidfd, SIGKILL, NULL, 0);
}

bool socket_names_is_busy(const struct socket_names *s)
{
	return s->pid;
}

struct socket_names *socket_names_new(const struct job_copy *copy)
{
	struct socket_names *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct socket_names){.copy = copy, .pidfd = -1};
	ev_timer_init(&s->timer, start_renamer, 0., 0.);
	ev_io_init(&s->io, on_renamer_exit, -1, 0);
	s->timer.data = s->io.data = s;
	return s;
}
