/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls a function in a child process; see child_call.h. */
#include "common/system/child_call.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

/* A child that waits for a file server may not die at all, and is then left behind. */
#define DEATH_MS 1000

static bool wait_for_exit(int pidfd, int timeout_ms)
{
	struct pollfd p = {.fd = pidfd, .events = POLLIN};

	while (poll(&p, 1, timeout_ms) < 0 && errno == EINTR)
		;
	return p.revents;
}

int child_call(const char *name, int (*fn)(void *arg), void *arg, int timeout_ms)
{
	_cleanup_fd_ int pidfd = -1;
	const pid_t pid = fork();
	int status, r;

	if (pid < 0)
		return -errno;
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)prctl(PR_SET_NAME, name);
		close_range(3, ~0u, 0);
		_exit(-fn(arg));
	}
	pidfd = pidfd_open(pid, 0);
	if (pidfd >= 0 && wait_for_exit(pidfd, timeout_ms) && waitpid(pid, &status, 0) == pid)
		return WIFEXITED(status) ? -WEXITSTATUS(status) : -ECHILD;
	r = pidfd < 0 ? -errno : -ETIMEDOUT;
	kill(pid, SIGKILL);
	wait_for_exit(pidfd, DEATH_MS);
	waitpid(pid, NULL, WNOHANG);
	return r;
}
