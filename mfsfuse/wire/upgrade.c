/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes a request for an upgrade to the main thread, and tries the new program (upgrade.h). */
#include "mfsfuse/wire/upgrade.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/protocol.h"
#include "common/scope_lock.h"
#include "common/system/child.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `request` */
static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static struct err *request; /* takes the reason of a failure; NULL: nobody asks */

void upgrade_request(struct err *e)
{
	LOCK_SCOPE(&lock);
	request = e;
	pthread_cond_broadcast(&changed);
	while (request)
		pthread_cond_wait(&changed, &lock);
}

/* There is no way back from execve(), so a child shows first that the program and libraries load.
 */
static int try_program(struct err *e)
{
	char protocol[16];
	const char *const argv[] = {program_invocation_name, "--succeeds", protocol, NULL};
	pid_t pid;

	snprintf(protocol, sizeof(protocol), "%d", MOSIX_PROTOCOL);
	/* child_spawn() would search PATH for a bare name, and upgrade_execute() would not. */
	pid = strchr(argv[0], '/') ? child_spawn(argv, -1, -1, -1) : -ENOENT;
	if (pid < 0)
		return err_sys(e, pid, "%s does not start", argv[0]);
	if (child_wait(pid) > 0)
		return err_set(e, -ENOEXEC, "%s is damaged, or has another protocol", argv[0]);
	return 0;
}

void upgrade_wait(int ms, upgrade_fn *fn)
{
	const struct timespec end = clock_deadline(ms);

	LOCK_SCOPE(&lock);
	while (!request && pthread_cond_clockwait(&changed, &lock, CLOCK_MONOTONIC, &end) == 0)
		;
	if (request && try_program(request) == 0)
		(void)fn(request);
	request = NULL;
	pthread_cond_broadcast(&changed);
}

int upgrade_execute(const char *first, const char *second, const char *third, struct err *e)
{
	execl(program_invocation_name, program_invocation_name, first, second, third, (char *)NULL);
	return err_sys(e, -errno, "%s does not start", program_invocation_name);
}
