/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * After an aborted move each of the job's named sockets keeps a second name until the other copy
 * can no longer remove the first (ckpt/state/named_sockets.h). This file then restores the single
 * name. A child process does that, because home's files may hang and the guest must not.
 */
#include <poll.h>
#include <signal.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "ckpt/state/named_sockets.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"

/* An unreachable node gives up its copy long before this time has passed. */
#define BACK_SECONDS TEST_NUMBER("guest/sockets-seconds", 15)
#define HANG_SECONDS 60
#define ARRIVAL_MS 1000

static void on_renamer_exit(struct ev_loop *loop, ev_io *w, int revents)
{
	struct guest *g = w->data;

	guest_close(g, &g->sockets.io, &g->sockets.pidfd);
	g->sockets.pid = 0;
}

static void fork_renamer(struct guest *g)
{
	struct guest_sockets *s = &g->sockets;

	s->pid = cgroup_fork(NULL, 0, &s->pidfd);
	if (s->pid == 0) {
		/* Hold no descriptor whose close others wait for: home's files may hang. */
		close_range(3, ~0u, 0);
		signal(SIGALRM, SIG_DFL);
		alarm(HANG_SECONDS);
		named_sockets_move_back(g->init, g->cgroup);
		_exit(0);
	}
	if (s->pid < 0)
		s->pid = 0;
	else
		guest_io(g, &s->io, s->pidfd, EV_READ);
}

static void start_renamer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct guest *g = w->data;

	ev_timer_stop(loop, w);
	if (g->init && !g->move.id)
		fork_renamer(g);
}

static int has_path(void *arg, pid_t pid, int number, int fd)
{
	struct sockaddr_un a = {0};
	socklen_t len = sizeof(a);

	return getsockname(fd, (struct sockaddr *)&a, &len) == 0 && a.sun_family == AF_UNIX &&
	       a.sun_path[0];
}

/* The source removes the second names too, but by then the job may have tried an rmdir(). */
void guest_sockets_arrive(struct guest *g)
{
	if (tasks_each_socket(g->cgroup, has_path, NULL) <= 0)
		return;
	fork_renamer(g);
	if (g->sockets.pid)
		(void)poll(&(struct pollfd){.fd = g->sockets.pidfd, .events = POLLIN}, 1,
			   ARRIVAL_MS);
}

void guest_sockets_schedule(struct guest *g)
{
	g->sockets.timer.repeat = BACK_SECONDS;
	ev_timer_again(g->loop, &g->sockets.timer);
}

void guest_sockets_stop(struct guest *g)
{
	ev_timer_stop(g->loop, &g->sockets.timer);
	if (g->sockets.pid)
		pidfd_send_signal(g->sockets.pidfd, SIGKILL, NULL, 0);
}

bool guest_sockets_is_busy(const struct guest *g)
{
	return g->sockets.pid;
}

void guest_sockets_init(struct guest *g)
{
	ev_timer_init(&g->sockets.timer, start_renamer, 0., 0.);
	ev_io_init(&g->sockets.io, on_renamer_exit, -1, 0);
	g->sockets.timer.data = g->sockets.io.data = g;
	g->sockets.pidfd = -1;
}
