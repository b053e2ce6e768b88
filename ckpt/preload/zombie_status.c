/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Preloaded into criu when it restores a job; see zombie_status.h. A process that is to become a
 * zombie sets its name, and then exits or kills itself.
 */
#include "ckpt/preload/zombie_status.h"

#include <dlfcn.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static int zombie_status; /* 0 in all other processes */

int prctl(int option, ...)
{
	char *args[4];
	va_list ap;

	va_start(ap, option);
	for (size_t i = 0; i < 4; i++)
		args[i] = va_arg(ap, char *);
	va_end(ap);
	if (option == PR_SET_NAME && strncmp(args[0], ZOMBIE_MARK, strlen(ZOMBIE_MARK)) == 0) {
		zombie_status = (int)strtol(args[0] + strlen(ZOMBIE_MARK), &args[0], 10);
		args[0] += *args[0] == ' ';
	}
	return (int)syscall(SYS_prctl, option, args[0], args[1], args[2], args[3]);
}

int kill(pid_t pid, int sig)
{
	return (int)syscall(SYS_kill, pid, zombie_status ? WTERMSIG(zombie_status) : sig);
}

void exit(int status)
{
	void (*next)(int);

	if (zombie_status)
		_exit(WEXITSTATUS(zombie_status));
	*(void **)&next = dlsym(RTLD_NEXT, "exit");
	next(status);
	abort();
}
