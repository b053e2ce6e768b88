/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at a job that is to be parked; see park_check.h. */
#include "job/guest/move/park_check.h"

#include <signal.h>
#include <sys/param.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"
#include "job/init/init.h"

#define BIT(sig) (UINT64_C(1) << ((sig) - 1))
#define HARMLESS_BY_DEFAULT                                                                        \
	(BIT(SIGCHLD) | BIT(SIGCONT) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGSTOP) | BIT(SIGTSTP) | \
	 BIT(SIGTTIN) | BIT(SIGTTOU))

uint64_t park_check_memory_max(const struct job_copy *c)
{
	const uint64_t granted = c->spec->queue ? c->spec->memory_hint : 0;
	const uint64_t offered = MAX(c->parking->room, c->parking->memory);

	return MAX(granted, offered);
}

static struct park_signals signals_of(const char *status)
{
	struct park_signals s = {.ignored = number_after(status, "\nSigIgn:", 16)};

	s.fatal = ~(HARMLESS_BY_DEFAULT | s.ignored | number_after(status, "\nSigCgt:", 16) |
		    number_after(status, "\nSigBlk:", 16));
	s.is_pending = number_after(status, "\nShdPnd:", 16) & s.fatal;
	return s;
}

struct park_signals park_check_signals(const struct job_copy *c)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int count = tasks_list(c->cgroup, &pids);
	struct park_signals of_main = {0};
	bool init_has_order = false;
	uint64_t lowest = UINT64_MAX, caught = 0;

	for (int i = 0; i < count; i++) {
		_cleanup_free_ char *status = NULL;
		pid_t inner;
		uint64_t rank;

		if (proc_read(pids[i], "status", &status) < 0 || proc_ns_pid(pids[i], &inner) < 0)
			continue;
		/* The main process has its deputy's PID if it could get that, and else the lowest.
		 */
		rank = (uint32_t)inner == c->spec->pid ? 0 : (uint64_t)inner;
		if (pids[i] != c->init && (uint32_t)inner != c->spec->parent_pid)
			caught |= number_after(status, "\nSigCgt:", 16);
		if (pids[i] == c->init) {
			init_has_order = number_after(status, "\nShdPnd:", 16) & BIT(INIT_SIGNAL);
		} else if ((uint32_t)inner != c->spec->parent_pid && rank < lowest) {
			lowest = rank;
			of_main = signals_of(status);
			of_main.pid = inner;
		}
	}
	if (c->spec->wait_all && count > 2 + job_copy_has_placeholder(c))
		of_main.fatal = 0;
	/* When a script dies of SIGTERM, mosix-init lets the programs below it save their work. */
	of_main.fatal &= ~(caught & BIT(SIGTERM));
	of_main.is_pending = init_has_order || (of_main.is_pending && !c->stopped);
	return of_main;
}
