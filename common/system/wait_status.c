/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns a status of waitpid() into words; see wait_status.h. */
#include "common/system/wait_status.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

struct wait_status_text wait_status_text(int status)
{
	const char *name = sigabbrev_np(WTERMSIG(status));
	const char *core = WCOREDUMP(status) ? " and dumped core" : "";
	struct wait_status_text t = {"has ended"};

	if (status < 0 || status > UINT16_MAX)
		return t;
	if (WIFEXITED(status))
		snprintf(t.s, sizeof(t.s), "exited with status %d", WEXITSTATUS(status));
	else if (WIFSIGNALED(status) && name)
		snprintf(t.s, sizeof(t.s), "was killed by SIG%s%s", name, core);
	else if (WIFSIGNALED(status))
		snprintf(t.s, sizeof(t.s), "was killed by signal %d%s", WTERMSIG(status), core);
	return t;
}
