/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the targets in the job's own /proc, and signals them by descriptor; see kills.h. */
#include "job/guest/tether/kills.h"

#include <fcntl.h>
#include <string.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/watcher/deputy_call.h"

#define STATUS_MAX (1u << 16)
#define PASSES_MAX 100 /* over a group whose members fork meanwhile */

/* A process of the job's user, in the job's PID namespace and with the numbers that it has there.
 */
struct target {
	int dir; /* in /proc */
	uint32_t pid, group;
	bool is_deputy, is_stopped;
	bool is_ending; /* it is killed already, or its first thread has ended */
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

static bool target_open(const struct job_copy *c, struct proc_path path, struct target *ret)
{
	_cleanup_free_ char *status = NULL;
	struct stat namespace;

	ret->dir = open(path.s, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (ret->dir < 0 || fstatat(ret->dir, "ns/pid", &namespace, 0) < 0 ||
	    namespace.st_ino != tasks_namespace(c->init, "pid") ||
	    file_read_at(ret->dir, "status", STATUS_MAX, &status, NULL) < 0 ||
	    number_after(status, "\nUid:", 10) != c->spec->uid)
		return false;
	ret->pid = inner_number(status, "\nNStgid:");
	ret->group = inner_number(status, "\nNSpgid:");
	ret->is_deputy =
		has_signal(status, "\nSigCgt:", DEPUTY_KILL_SIGNAL) && runs_deputy(ret->dir);
	ret->is_stopped = strstr(status, "\nState:\tT");
	ret->is_ending = has_signal(status, "\nShdPnd:", SIGKILL) || strstr(status, "\nState:\tZ");
	return ret->pid > 1;
}

/* The user's queue of signals may be full. */
static void ask_deputy(const struct target *t, int value)
{
	siginfo_t info = {.si_signo = DEPUTY_KILL_SIGNAL, .si_code = SI_QUEUE};

	info.si_int = value;
	if (pidfd_send_signal(t->dir, DEPUTY_KILL_SIGNAL, &info, 0) < 0)
		(void)pidfd_send_signal(t->dir, SIGKILL, NULL, 0);
	/* One that runs may be about to stop. */
	info.si_signo = SIGCONT;
	info.si_int = DEPUTY_STAY_AWAKE;
	(void)pidfd_send_signal(t->dir, SIGCONT, t->is_stopped ? NULL : &info, 0);
}

static bool kill_process(const struct job_copy *c, pid_t pid)
{
	_cleanup_(target_done) struct target t = {.dir = -1};

	if (!target_open(c, job_copy_proc_path(c, (uint32_t)pid, ""), &t) || !t.is_deputy)
		return false;
	ask_deputy(&t, DEPUTY_KILL_PROCESS);
	return true;
}

/* Whether the process @pid of another user or namespace is in the job's process group @group. */
static bool is_stranger(const struct job_copy *c, pid_t pid, uint32_t group)
{
	const ino_t namespace = tasks_namespace(pid, "pid");
	_cleanup_free_ pid_t *pids = NULL;
	uid_t uid;

	if (pid == c->init || !namespace || proc_uid(pid, &uid) < 0 ||
	    (uid == c->spec->uid && namespace == tasks_namespace(c->init, "pid")))
		return false;
	for (int i = tasks_list(c->cgroup, &pids) - 1; i >= 0; i--) {
		_cleanup_(target_done) struct target t = {.dir = -1};

		if (target_open(c, proc_path(pids[i], "."), &t) && t.group == group)
			return getpgid(pids[i]) == getpgid(pid);
	}
	return false;
}

enum pass { COUNT_DEPUTIES, KILL_OTHERS, ASK_DEPUTIES };

/*
 * Returns how many members of @group the pass has concerned. It counts no
 * deputies if the group has a process of another user or namespace, which only the kernel can
 * judge.
 */
static unsigned int visit(const struct job_copy *c, uint32_t group, enum pass pass)
{
	_cleanup_free_ pid_t *pids = NULL;
	const int n = tasks_list(c->cgroup, &pids);
	unsigned int count = 0;

	for (int i = 0; i < n; i++) {
		_cleanup_(target_done) struct target t = {.dir = -1};

		if (!target_open(c, proc_path(pids[i], "."), &t)) {
			if (pass == COUNT_DEPUTIES && is_stranger(c, pids[i], group))
				return 0;
			continue;
		}
		if (t.group != group || t.is_deputy == (pass == KILL_OTHERS))
			continue;
		count += !t.is_ending;
		if (pass == KILL_OTHERS)
			(void)pidfd_send_signal(t.dir, SIGKILL, NULL, 0);
		else if (pass == ASK_DEPUTIES)
			ask_deputy(&t, DEPUTY_KILL_GROUP);
	}
	return count;
}

int kills_signal(const struct job_copy *c, uint32_t pid, int sig)
{
	if (sig == SIGKILL && job_copy_may_spread(c) && kill_process(c, (pid_t)pid))
		return 0;
	return job_copy_signal(c, pid, sig);
}

bool kills_carry_out(const struct job_copy *c, const struct held_call *call)
{
	_cleanup_(target_done) struct target caller = {.dir = -1};
	const pid_t pid = (pid_t)call->args[0];
	uint32_t group;

	if (!job_copy_may_spread(c) || (int)call->args[1] != SIGKILL || pid == -1 ||
	    !target_open(c, proc_path(call->tid, "."), &caller))
		return false;
	if (pid > 0)
		return kill_process(c, pid);
	group = pid ? -(uint32_t)pid : caller.group;
	if (!visit(c, group, COUNT_DEPUTIES))
		return false;
	/* Otherwise a parent in the group could see its child end, and start the next one. */
	for (int i = 0; i < PASSES_MAX && visit(c, group, KILL_OTHERS); i++)
		;
	(void)visit(c, group, ASK_DEPUTIES);
	return true;
}
