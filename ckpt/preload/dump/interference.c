/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replaces wait4(), waitpid() and kill() in criu during a dump; see interference.h. */
#include "ckpt/preload/dump/interference.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/magic.h>

#include "ckpt/preload/briefed.h"
#include "ckpt/preload/edited_copy.h"
#include "ckpt/process/inject.h"

/* criu first collects the threads. It then runs its code in them, always with blocked signals. */
static bool has_collected;
static pid_t last_stopped; /* the last thread that criu has found in a stopped process, or 0 */
static bool owes_stop;     /* criu believes that it has let that thread run */

/* The thread that ran last. criu's SIGCHLD handler uses this too. */
static volatile struct {
	pid_t tid;
	enum __ptrace_request request; /* by which criu has let it run */
	bool is_running;
	bool is_interrupted; /* by criu */
} patient;
static siginfo_t held_trap;

/* ------------------------------------------------------------------ criu's own death */

static int await_exit(void *pidfd)
{
	(void)syscall(SYS_prctl, PR_SET_NAME, "mosix-dump-fds");
	return (int)syscall(SYS_poll, &(struct pollfd){*(int *)pidfd, POLLIN, 0}, 1L, -1L);
}

/* It is no child, because criu waits for all of those. */
static void keep_descriptors(void)
{
	static alignas(16) char stack[1 << 15];
	static int pidfd;

	pidfd = (int)syscall(SYS_pidfd_open, getpid(), 0);
	if (pidfd >= 0)
		(void)clone(await_exit, stack + sizeof(stack),
			    CLONE_VM | CLONE_FILES | CLONE_PARENT, &pidfd);
}

/* ------------------------------------------------------------------ stopped processes */

static bool hide_pending(const char *line, FILE *out)
{
	const int len = (int)strlen("SigPnd:");

	if (!strncmp(line, "SigPnd:", (size_t)len) || !strncmp(line, "ShdPnd:", (size_t)len))
		return fprintf(out, "%.*s\t0\n", len, line) > 0;
	return fprintf(out, "%s\n", line) > 0;
}

/* criu saves the signals from ptrace(). Here it looks for those that it would take or refuse. */
int interference_edit_status(int fd, const char *path)
{
	struct statfs fs;

	if (fd < 0 || strcmp(path, "status") != 0 || syscall(SYS_fstatfs, fd, &fs) < 0 ||
	    fs.f_type != PROC_SUPER_MAGIC)
		return fd;
	fd = edited_copy(fd, hide_pending);
	if (fd < 0)
		errno = -fd;
	return fd < 0 ? -1 : fd;
}

/* criu refuses SIGTTIN and SIGTTOU at its first look. It saves the signal of its second. */
void interference_edit_stop(pid_t tid, siginfo_t *si)
{
	if (has_collected || si->si_code >> 8 != PTRACE_EVENT_STOP || si->si_signo == SIGTRAP ||
	    tid == last_stopped)
		return;
	si->si_signo = SIGSTOP;
	last_stopped = tid;
}

int kill(pid_t pid, int signal)
{
	const bool stops = signal == SIGSTOP || signal == SIGTSTP;

	return last_stopped && stops ? 0 : (int)syscall(SYS_kill, pid, signal);
}

bool interference_admits(enum __ptrace_request request, pid_t tid)
{
	if (!has_collected && request == PTRACE_SETSIGMASK)
		keep_descriptors();
	has_collected |= request == PTRACE_SETSIGMASK;
	if (!has_collected) {
		owes_stop = request == PTRACE_CONT && tid == last_stopped;
		return !owes_stop;
	}
	if (request == PTRACE_INTERRUPT && tid == patient.tid)
		patient.is_interrupted = true;
	if (request == PTRACE_CONT || request == PTRACE_SYSCALL) {
		patient.tid = tid;
		patient.request = request;
		patient.is_running = true;
		patient.is_interrupted = false;
	}
	return true;
}

/* ------------------------------------------------------------------ waiting */

/*
 * Reaps other dead threads until there is any other news. Linux reports the death of a main thread
 * only when its other threads are reaped, so a wait for the patient alone could last for ever.
 */
static void reap_others(int options)
{
	for (;;) {
		siginfo_t news = {0};

		if (waitid(P_ALL, 0, &news, WEXITED | WNOWAIT | __WALL | (options & WNOHANG)) < 0 ||
		    !news.si_pid || news.si_pid == patient.tid || news.si_code == CLD_TRAPPED ||
		    waitid(P_PID, (id_t)news.si_pid, &news, WEXITED | __WALL) < 0)
			return;
	}
}

/* Lets the patient run on and returns true, unless criu has caused its @stop. */
static bool skip_stop(int stop)
{
	if (stop == SIGSTOP || outside_trap_hold(patient.tid, stop, &held_trap))
		briefed_report(BRIEFING_SIGNALLED);
	else if (stop >> 8 != PTRACE_EVENT_STOP || patient.is_interrupted)
		return false;
	/* Any stop cancels a pending interrupt. */
	if (patient.is_interrupted)
		(void)syscall(SYS_ptrace, PTRACE_INTERRUPT, patient.tid, 0L, 0L);
	(void)syscall(SYS_ptrace, patient.request, patient.tid, 0L, stop == SIGSTOP ? SIGSTOP : 0L);
	return true;
}

static pid_t await_patient(int *ret_status, int options, struct rusage *ret_usage)
{
	int status = 0;
	pid_t found;

	do {
		reap_others(options);
		found = (pid_t)syscall(SYS_wait4, patient.tid, &status, options, ret_usage);
	} while (found > 0 && WIFSTOPPED(status) && skip_stop(status >> 8));
	if (found <= 0)
		return found;
	patient.is_running = false;
	if (WIFSTOPPED(status))
		outside_trap_return(found, &held_trap);
	if (ret_status)
		*ret_status = status;
	return found;
}

/* Only criu's SIGCHLD handler uses WNOHANG, and criu installs it between two runs of a thread. */
pid_t wait4(pid_t pid, int *ret_status, int options, struct rusage *ret_usage)
{
	if (owes_stop && pid == last_stopped && ret_status) {
		owes_stop = false;
		*ret_status = W_STOPCODE(SIGSTOP);
		return pid;
	}
	if (patient.tid && (pid == -1 || pid == patient.tid) &&
	    (patient.is_running || options & WNOHANG))
		return await_patient(ret_status, options, ret_usage);
	return (pid_t)syscall(SYS_wait4, pid, ret_status, options, ret_usage);
}

pid_t waitpid(pid_t pid, int *ret_status, int options)
{
	return wait4(pid, ret_status, options, NULL);
}
