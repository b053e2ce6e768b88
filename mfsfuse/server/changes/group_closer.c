/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs mosix-closer; see group_closer.h. Each message names a group. The process keeps the
 * descriptor that comes with it, and closes any that it had under that name.
 */
#include "mfsfuse/server/changes/group_closer.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/rights/confine.h"
#include "common/system/child.h"

#define NAME "mosix-closer"
#define GROUPS_MAX 4096
#define BACKLOG_BYTES (32 << 20) /* about 80,000 messages */

static int closer = -1;

static _Noreturn void keep_groups(int sk)
{
	static struct {
		uintptr_t name;
		int fan;
	} groups[GROUPS_MAX];
	const size_t title_size = strlen(program_invocation_name) + 1;
	size_t count = 0, i;
	uintptr_t name;
	int fan;

	/* "kill -KILL $(pidof mosix-mfsd)" must spare us. */
	snprintf(program_invocation_name, title_size, "%-*s", (int)title_size, NAME);
	(void)confine_as_helper(0, CALLS_OF_HELPER);
	while (unix_receive_fd(sk, &name, sizeof(name), &fan, 0) == sizeof(name)) {
		for (i = 0; i < count && groups[i].name != name;)
			i++;
		if (i < count) {
			fd_close(groups[i].fan);
			groups[i] = groups[--count];
		}
		if (fan >= 0 && count < GROUPS_MAX) {
			groups[count].name = name;
			groups[count++].fan = fan;
		} else {
			fd_close(fan);
		}
	}
	_exit(0);
}

/* The process is no child of ours, because our successor would not know that it must reap one. */
int group_closer_start(void)
{
	struct child_setup setup = {.name = NAME, .close_fds = true};
	_cleanup_fd_ int ours = -1, theirs = -1;
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0)
		return -errno;
	ours = ends[0];
	theirs = setup.keep[0] = ends[1];
	/* Messages pile up while a close waits, and their sender may hold a lock of the gate. */
	(void)setsockopt(ours, SOL_SOCKET, SO_SNDBUFFORCE, &(int){BACKLOG_BYTES}, sizeof(int));
	pid = child_fork(&setup, NULL);
	if (pid == 0) {
		signal(SIGTERM, SIG_IGN); /* a shutdown sends it to both processes */
		pid = fork();
		if (pid == 0)
			keep_groups(theirs);
		_exit(pid < 0);
	}
	if (pid < 0)
		return pid;
	if (child_wait(pid) != 0)
		return -EAGAIN;
	closer = steal_fd(&ours);
	return 0;
}

static void report_loss(void)
{
	static atomic_flag is_reported = ATOMIC_FLAG_INIT;

	if (closer >= 0 && !atomic_flag_test_and_set(&is_reported))
		log_err(NAME " has ended, so mosix-mfsd may hang when it is killed or upgraded");
}

void group_closer_add(const int *fan)
{
	const uintptr_t name = (uintptr_t)fan;

	if (unix_send_fd(closer, &name, sizeof(name), *fan, 0) == -EPIPE)
		report_loss();
}

void group_closer_close(int *fan)
{
	const uintptr_t name = (uintptr_t)fan;

	*fan = fd_close(*fan);
	if (TEMP_FAILURE_RETRY(send(closer, &name, sizeof(name), MSG_NOSIGNAL)) < 0)
		report_loss();
}
