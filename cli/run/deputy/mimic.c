/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives this process the job's name and its end; see mimic.h. */
#include "cli/run/deputy/mimic.h"

#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>

void deputy_set_title(const char *program)
{
	const char *slash = strrchr(program, '/');

	prctl(PR_SET_NAME, slash ? slash + 1 : program);
}

/* Kills the deputy by @sig, without a core dump: the job has written its own. */
static void die_without_core(int sig)
{
	struct rlimit none = {0};
	sigset_t all;

	setrlimit(RLIMIT_CORE, &none);
	prctl(PR_SET_DUMPABLE, 0);
	signal(sig, SIG_DFL);
	sigfillset(&all);
	sigdelset(&all, sig);
	sigprocmask(SIG_SETMASK, &all, NULL);
	raise(sig); /* the root's tether would send a kill() back to us */
}

int deputy_end(const struct deputy_end *end)
{
	if (!end->signal)
		return end->exit_status;
	die_without_core(end->signal);
	return 128 + end->signal;
}
