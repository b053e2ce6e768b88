/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the targets in the job's own /proc, and signals them by descriptor; see kills.h. */
#include "job/guest/tether/kills.h"

#include <fcntl.h>
#include <string.h>
#include <sys/pidfd.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/watcher/deputy_call.h"

#define STATUS_MAX (1u << 16)
#define PASSES_MAX 100 /* over a group whose members fork meanwhile */

/* A living process of the job's user. Its numbers are those of the job's namespace. */
struct target {
	int dir; /* in /proc */
	uint32_t pid, group;
	bool is_deputy, is_stopped, is_killed;
};

static uint32_t inner_number(const char *status, const char *label)
{
	const char *line = strstr(status, label);
	const char *last = line ? memrchr(line, '\t', strcspn(line + 1, "\n") + 1) : NULL;

	return last ? (uint32_t)number_after(last, "", 10) : 0;
}

static bool has_signal(const char *status, const char *label, int sig)
{
	return number_after(status, label, 16) >> (sig - 1) & 1;
}

static bool runs_deputy(int dir)
{
	char program[sizeof(DEPUTY_PATH)] = "";

	/* After an upgrade, " (deleted)" follows. */
	return readlinkat(dir, "exe", program, sizeof(program) - 1) > 0 &&
	       !strcmp(program, DEPUTY_PATH);
}

static void target_done(struct target *t)
{
	fd_close(t->dir);
}

static bool target_open(const struct job_copy *c, pid_t pid, struct target *ret)
{
	_cleanup_free_ char *status = NULL;

	ret->dir = open(proc_path(pid, "%s", "").s, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (ret->dir < 0 || tasks_namespace(pid, "pid") != tasks_namespace(c->init, "pid") ||
	    file_read_at(ret->dir, "status", STATUS_MAX, &status, NULL) < 0 ||
	    number_after(status, "\nUid:", 10) != c->spec->uid)
		return false;
	ret->pid = inner_number(status, "\nNStgid:");
	ret->group = inner_number(status, "\nNSpgid:");
	ret->is_deputy =
		has_signal(status, "\nSigCgt:", DEPUTY_KILL_SIGNAL) && runs_deputy(ret->dir);
	ret->is_stopped = strstr(status, "\nState:\tT");
	ret->is_killed = has_signal(status, "\nShdPnd:", SIGKILL) || strstr(status, "\nState:\tZ");
	return ret->pid > 1;
}

/* The user's queue of signals may be full. */
static void ask_deputy(const struct target *t, int value)
{
	siginfo_t info = {.si_signo = DEPUTY_KILL_SIGNAL, .si_code = SI_QUEUE};

	info.si_int = value;
	if (pidfd_send_signal(t->dir, DEPUTY_KILL_SIGNAL, &info, 0) < 0)
		(void)pidfd_send_signal(t->dir, SIGKILL, NULL, 0);
	else if (t->is_stopped)
		(void)pidfd_send_signal(t->dir, SIGCONT, NULL, 0);
}

enum pass { COUNT_DEPUTIES, KILL_OTHERS, ASK_DEPUTIES };

/* Visits the process @pid, or else the members of @group. Returns how many the pass has concerned.
 */
static unsigned int visit(const struct job_copy *c, uint32_t pid, uint32_t group, enum pass pass)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(c->cgroup, &pids);
	unsigned int count = 0;

	for (int i = 0; i < n; i++) {
		_cleanup_(target_done) struct target t = {.dir = -1};

		if (!target_open(c, pids[i], &t) || (pid ? t.pid != pid : t.group != group) ||
		    t.is_killed || t.is_deputy == (pass == KILL_OTHERS))
			continue;
		count++;
		if (pass == KILL_OTHERS)
			(void)pidfd_send_signal(t.dir, SIGKILL, NULL, 0);
		else if (pass == ASK_DEPUTIES)
			ask_deputy(&t, pid ? DEPUTY_KILL_PROCESS : DEPUTY_KILL_GROUP);
	}
	return count;
}

bool kills_carry_out(const struct job_copy *c, const struct held_call *call)
{
	_cleanup_(target_done) struct target caller = {.dir = -1};
	const pid_t pid = (pid_t)call->args[0];
	uint32_t group;

	if (!c->spec->spread || (int)call->args[1] != SIGKILL || pid == -1 ||
	    !target_open(c, call->tid, &caller))
		return false;
	if (pid > 0)
		return visit(c, (uint32_t)pid, 0, ASK_DEPUTIES);
	group = pid ? -(uint32_t)pid : caller.group;
	if (!visit(c, 0, group, COUNT_DEPUTIES))
		return false;
	/* Otherwise a parent in the group could see its child end, and start the next one. */
	for (int i = 0; i < PASSES_MAX && visit(c, 0, group, KILL_OTHERS); i++)
		;
	(void)visit(c, 0, group, ASK_DEPUTIES);
	return true;
}
