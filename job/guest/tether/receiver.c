/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes held calls through a pipe; see receiver.h. If that is full, calls wait in the kernel. */
#include "job/guest/tether/receiver.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/log.h"
#include "job/guest/thread.h"

struct receiver {
	int epoll;
	int queue[2];
	struct received taken; /* the last entry, which the kernel writes here */
};

static void receive(void *arg)
{
	struct receiver *r = arg;
	struct received *entry = &r->taken;
	struct epoll_event event;

	for (;;) {
		if (epoll_wait(r->epoll, &event, 1, -1) != 1)
			continue;
		memset(entry, 0, sizeof(*entry));
		entry->listener = event.data.fd;
		entry->is_last = !(event.events & EPOLLIN);
		/* A listener reports an error if a signal interrupts its poll. */
		if (entry->is_last && !(event.events & EPOLLHUP))
			continue;
		if (entry->is_last)
			(void)epoll_ctl(r->epoll, EPOLL_CTL_DEL, entry->listener, NULL);
		else if (ioctl(entry->listener, SECCOMP_IOCTL_NOTIF_RECV, &entry->call) < 0)
			continue;
		if (TEMP_FAILURE_RETRY(write(r->queue[1], entry, sizeof(*entry))) < 0)
			return;
		entry->call.pid = 0;
	}
}

static bool start_thread(struct receiver *r)
{
	const struct sched_param lowest = {.sched_priority = 1};
	pthread_t thread;

	if (thread_start(receive, r, &thread) < 0)
		return false;
	if (pthread_setschedparam(thread, SCHED_FIFO, &lowest))
		log_warn("This node allows no real-time thread, so signals will interrupt more of "
			 "a job's calls (see mosix(7))");
	return true;
}

struct receiver *receiver_start(void)
{
	struct receiver *r = malloc(sizeof(*r));

	if (!r)
		return NULL;
	*r = (struct receiver){.epoll = epoll_create1(EPOLL_CLOEXEC), .queue = {-1, -1}};
	if (r->epoll >= 0 && pipe2(r->queue, O_CLOEXEC) == 0 &&
	    fcntl(r->queue[0], F_SETFL, O_NONBLOCK) == 0 && start_thread(r))
		return r;
	fd_close(r->epoll);
	fd_close(r->queue[0]);
	fd_close(r->queue[1]);
	free(r);
	return NULL;
}

bool receiver_restart(struct receiver *r, struct received *ret_doubtful)
{
	*ret_doubtful = r->taken;
	r->taken.call.pid = 0;
	return start_thread(r);
}

int receiver_add(const struct receiver *r, int listener)
{
	struct epoll_event event = {.events = EPOLLIN, .data.fd = listener};

	/* Asks the kernel to wake the thread on the caller's CPU, which is about to be free. */
	(void)ioctl(listener, SECCOMP_IOCTL_NOTIF_SET_FLAGS, SECCOMP_USER_NOTIF_FD_SYNC_WAKE_UP);
	return epoll_ctl(r->epoll, EPOLL_CTL_ADD, listener, &event) < 0 ? -errno : 0;
}

int receiver_fd(const struct receiver *r)
{
	return r->queue[0];
}

bool receiver_next(const struct receiver *r, struct received *ret)
{
	return read(r->queue[0], ret, sizeof(*ret)) == sizeof(*ret);
}
