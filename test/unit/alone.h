/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For tests of code that looks at all processes, and would notice what other tests do meanwhile. */
#ifndef MOSIX_TEST_UNIT_ALONE_H
#define MOSIX_TEST_UNIT_ALONE_H

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/system/child.h"

/* Starts the program again in a new PID namespace. Does nothing unless the caller is root. */
static inline void hide_other_processes(void)
{
	pid_t pid;

	if (getpid() == 1 || unshare(CLONE_NEWPID) < 0)
		return;
	pid = fork();
	if (pid != 0)
		_exit(child_exit_code(child_wait(pid)));
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	/* Without the exec, our program and libraries would lie on the mounts that we have left. */
	if (unshare(CLONE_NEWNS) == 0 && mount(NULL, "/proc", NULL, MS_PRIVATE, NULL) == 0 &&
	    mount("proc", "/proc", "proc", 0, NULL) == 0)
		execlp(program_invocation_name, program_invocation_name, (char *)NULL);
	_exit(EXIT_FAILURE);
}

#endif
