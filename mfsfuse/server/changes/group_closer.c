/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs mosix-closer; see group_closer.h. Each message makes it close the previous one's holder. */
#include "mfsfuse/server/changes/group_closer.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/scope_lock.h"
#include "common/system/child.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/wire/start_thread.h"

#define NAME "mosix-closer"
#define BACKLOG_BYTES (32 << 20) /* about 80,000 messages */
#define RESTART_USEC 200000

static int ends[2] = {-1, -1}; /* ours, and that of mosix-closer */
static int first_life = -1;
static pthread_mutex_t send_lock = PTHREAD_MUTEX_INITIALIZER; /* no other is taken under it */

[[noreturn]] static void close_holders(void)
{
	const size_t title_size = strlen(program_invocation_name) + 1;
	int held = -1, next;
	char byte;

	/* "kill -KILL $(pidof mosix-mfsd)" must spare us. */
	snprintf(program_invocation_name, title_size, "%-*s", (int)title_size, NAME);
	(void)confine_as_helper(0, CALLS_OF_HELPER);
	while (unix_receive_fd(ends[1], &byte, 1, &next, 0) == 1) {
		fd_close(held);
		held = next;
	}
	_exit(0);
}

/*
 * Returns a pipe that ends with the process, or a negative errno. The process is no child of ours,
 * because our successor would not know that it must reap one.
 */
static int start_process(void)
{
	struct child_setup setup = {.name = NAME, .close_fds = true, .keep = {ends[1]}};
	_cleanup_fd_ int ours = -1;
	int life[2];
	pid_t pid;

	if (pipe2(life, O_CLOEXEC) < 0)
		return -errno;
	ours = life[0];
	setup.keep[1] = life[1];
	pid = child_fork(&setup, NULL);
	if (pid == 0) {
		signal(SIGTERM, SIG_IGN); /* a shutdown sends it to both processes */
		pid = fork();
		if (pid == 0)
			close_holders();
		_exit(pid < 0);
	}
	fd_close(life[1]);
	if (pid < 0)
		return pid;
	return child_wait(pid) == 0 ? steal_fd(&ours) : -EAGAIN;
}

/* With a table of its own, this thread passes neither gates nor users' files on to a fork. */
static void *replace_process(void *unused)
{
	thread_keep_descriptors(ends[1], first_life);
	for (int life = first_life;; life = start_process()) {
		if (life >= 0) {
			(void)fd_wait(life, POLLIN, -1);
			fd_close(life);
			log_warn(NAME " has ended; starting it again");
		}
		usleep(RESTART_USEC);
	}
	return NULL;
}

int group_closer_start(void)
{
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	/* Messages pile up while a close waits, and their sender may hold a lock of the gate. */
	(void)socket_set_int(ends[0], SOL_SOCKET, SO_SNDBUFFORCE, BACKLOG_BYTES);
	first_life = start_process();
	return first_life < 0 ? first_life : thread_start(replace_process, NULL, 0);
}

bool group_closer_hold(int fan, struct group_holder *h)
{
	int pair[2];
	ssize_t sent;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
		return false;
	*h = (struct group_holder){.sender = pair[0], .socket = pair[1]};
	sent = unix_send_fd(h->sender, "", 1, fan, 0);
	if (sent < 0)
		errno = (int)-sent;
	return sent == 1;
}

void group_closer_close(int fan, struct group_holder h)
{
	fd_close(fan);
	if (h.socket < 0)
		return;
	fd_close(h.sender);
	LOCK_SCOPE(&send_lock);
	(void)unix_send_fd(ends[0], "", 1, h.socket, 0);
	fd_close(h.socket);
	(void)TEMP_FAILURE_RETRY(send(ends[0], "", 1, MSG_NOSIGNAL));
}
