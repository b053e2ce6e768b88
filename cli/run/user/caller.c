/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads in /proc what a caller is doing; see caller.h. */
#include "cli/run/user/caller.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"

#define LOOKS 100
#define PAUSE_USEC 1000
#define SIGNAL_BIT(sig) (UINT64_C(1) << ((sig) - 1))

static bool reads(pid_t pid, const char *name, const char *wanted)
{
	_cleanup_free_ char *text = NULL;

	return proc_read(pid, name, &text) == 0 && strcmp(text, wanted) == 0;
}

static uint64_t status_number(pid_t pid, const char *label, int base)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) < 0 ? 0 : number_after(status, label, base);
}

static bool has_only(pid_t pid, pid_t child)
{
	char name[48], children[16];

	snprintf(name, sizeof(name), "task/%d/children", (int)pid);
	snprintf(children, sizeof(children), "%d ", (int)child);
	return status_number(pid, "\nThreads:", 10) == 1 && reads(pid, name, children);
}

/* A shell runs its traps during "command & wait". Such a command ignores SIGQUIT. */
static bool may_run_traps(pid_t pid, pid_t child)
{
	return status_number(child, "\nSigIgn:", 16) & SIGNAL_BIT(SIGQUIT) &&
	       status_number(pid, "\nSigCgt:", 16) & ~(SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGINT));
}

/* timeout(1) waits for signals, and writes no output. A script may have its name. */
static bool is_timeout(pid_t pid)
{
	struct stat its, real;

	return reads(pid, "comm", "timeout\n") && stat(proc_path(pid, "exe").s, &its) == 0 &&
	       stat("/usr/bin/timeout", &real) == 0 && its.st_dev == real.st_dev &&
	       its.st_ino == real.st_ino;
}

bool caller_is_waiting(pid_t pid, pid_t child)
{
	struct proc_stat st;

	if (access(proc_path(pid, "fd").s, R_OK) < 0)
		return false;
	if (is_timeout(pid))
		return true;
	for (int i = 0; i < LOOKS && has_only(pid, child); i++) {
		_cleanup_free_ char *place = NULL;

		if (proc_stat(pid, &st) < 0 || proc_read(pid, "wchan", &place) < 0)
			return false;
		/* The kernel names no place until a sleeping process has left its CPU's queue. */
		if (st.state == 'S' && strcmp(place, "0") != 0)
			return strcmp(place, "do_wait") == 0 && has_only(pid, child) &&
			       !may_run_traps(pid, child);
		usleep(PAUSE_USEC);
	}
	return false;
}
