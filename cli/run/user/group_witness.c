/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the child that witnesses signals for the deputy's process group; see group_witness.h. */
#include "cli/run/user/group_witness.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/user/signal_bit.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "common/system/scheduling.h"

#define NAME "mosix-signals"

void witness_erase_command_line(void)
{
	_cleanup_free_ char *text = NULL;
	size_t len;

	if (file_read_at(AT_FDCWD, "/proc/self/cmdline", 8u << 20, &text, &len) == 0 &&
	    strcmp(text, program_invocation_name) == 0)
		memset(program_invocation_name, 0, len);
}

void group_witness_start(struct group_witness *w)
{
	const struct child_setup setup = {.name = NAME, .dies_with_parent = true};
	sigset_t all, before;
	pid_t pid;

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	pid = child_fork(&setup, &w->pidfd);
	if (pid == 0) {
		(void)close_range(0, ~0u, 0);
		witness_erase_command_line();
		for (;;)
			pause();
	}
	sigprocmask(SIG_SETMASK, &before, NULL);
	w->pid = pid > 0 ? pid : 0;
	/* Beside a job of the same real-time priority, the child could not even die. */
	if (w->pid)
		scheduling_leave_real_time(w->pid);
}

void group_witness_kill(const struct group_witness *w)
{
	if (w->pid)
		(void)pidfd_send_signal(w->pidfd, SIGKILL, NULL, 0);
}

void group_witness_stop(struct group_witness *w)
{
	siginfo_t info;

	if (!w->pid)
		return;
	if (pidfd_send_signal(w->pidfd, SIGKILL, NULL, 0) == 0)
		(void)waitid(P_PIDFD, (id_t)w->pidfd, &info, WEXITED);
	fd_close(w->pidfd);
	w->pid = 0;
}

static uint64_t pending_signals(pid_t pid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) < 0 ? 0 : number_after(status, "\nShdPnd:", 16);
}

/*
 * The kernel signals the newest member of a group first, so the child has the signal before the
 * deputy can ask. A new child is the way to clear it, because the old one may be stopped.
 */
bool group_witness_saw(struct group_witness *w, int sig)
{
	const uint64_t bit = signal_bit(sig);
	const uint64_t pending = w->pid ? pending_signals(w->pid) : 0;
	bool saw;

	if (pending) {
		group_witness_stop(w);
		group_witness_start(w);
	}
	w->seen |= pending;
	saw = w->seen & bit;
	w->seen &= ~bit;
	return saw;
}
