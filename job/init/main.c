/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-init is pid 1 of a job; init.h describes how the guest drives it. It leads the session and
 * starts the program (start.c). It then reaps children, forwards signals, hands over the terminal
 * and writes each state change of the program to a file. It uses little memory.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/version.h"
#include "job/init/init_priv.h"
#include "job/init/waiting.h"

#define STATE_TRIES 100
#define STATE_RETRY_USEC 100000
/* How long the program's last children may take to end, such as the gzip of ">(gzip)". */
#define GRACE_SECONDS 1
/* How much longer they may take after SIGTERM, as to write a restart file. */
#define TERM_GRACE_SECONDS 10

static struct started job;
static struct init_report report;
/* True once the program has ended with @end_status. */
static bool ended;
static int end_status;
static bool has_lost_placeholder;
/* The processes that have got SIGTERM from us. */
static enum reach { TO_NOBODY, TO_PROGRAM, TO_GROUP, TO_ALL } terminated;
static bool is_in_last_grace;

/* Waits while the node lacks memory or open files: the job's exit status would be lost. */
static int open_state(void)
{
	for (int tries = 1;; tries++) {
		int fd = open(INIT_STATE_FILE, O_WRONLY | O_CLOEXEC | O_NOFOLLOW);

		if (fd >= 0 || (errno != ENFILE && errno != ENOMEM) || tries == STATE_TRIES)
			return fd;
		usleep(STATE_RETRY_USEC);
	}
}

/* If init exits without leaving a status, the guest treats the job as killed. */
static void write_state(int status, size_t size)
{
	int fd = open_state();

	report.state.serial++;
	report.state.status = (uint32_t)status;
	if (fd < 0)
		return;
	if (pwrite(fd, &report, size, 0) < 0)
		_exit(125);
	close(fd);
}

[[noreturn]] static void end_job(bool has_others)
{
	report.end.killed_others |= has_others;
	report.end.other_pid = job.other_pid;
	report.end.last_pid = init_last_pid();
	descriptors_report(&report.end);
	write_state(end_status, sizeof(report));
	_exit(0); /* the kernel kills the rest of the container */
}

/* The caller of an automatic child or of mosix-make must not wait for what that leaves running. */
static void report_orphans(void)
{
	if (report.state.status & INIT_ORPHANS || (job.parent && !has_lost_placeholder))
		return;
	descriptors_report(&report.end);
	write_state(end_status | INIT_ORPHANS, sizeof(report));
}

/* False if the program has been continued while the news of its stop was on its way. */
static bool is_still_stopped(void)
{
	char path[32], text[128] = "";
	const char *name_end;
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)job.program);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return errno != ENOENT;
	name_end = read(fd, text, sizeof(text) - 1) > 0 ? strrchr(text, ')') : NULL;
	close(fd);
	return !name_end || !strchr("RSD", name_end[2]);
}

static void on_status(int status)
{
	if (ended)
		return;
	if (WIFEXITED(status) || WIFSIGNALED(status)) {
		ended = true;
		end_status = status;
		if (job.wait_all || job.automatic)
			return;
		if (WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)
			end_job(false);
		alarm(GRACE_SECONDS);
		return;
	}
	if (WIFSTOPPED(status) && !is_still_stopped())
		return;
	write_state(status, sizeof(report.state));
}

/* Returns true if any process is left. The program is our child if it has no placeholder. */
static bool reap_children(void)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
		if (pid == job.program)
			on_status(status);
		else if (pid == job.parent && WIFSTOPPED(status))
			(void)kill(pid, SIGCONT);
		else if (pid == job.parent && !WIFCONTINUED(status))
			has_lost_placeholder = true;
	}
	return pid == 0;
}

/* Makes @group the foreground group. This works from the background too: init blocks SIGTTOU. */
static void give_terminal(pid_t group)
{
	int fd = open("/dev/tty", O_RDWR | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return;
	(void)tcsetpgrp(fd, group);
	close(fd);
}

/* Spares the orphans that have left the program's group, as daemons do. */
static void signal_former_group(int sig)
{
	if (kill(-job.program, sig) < 0 && job.parent)
		(void)kill(-job.parent, sig);
}

static enum reach reach_of(int value)
{
	if (value & INIT_TO_ALL || (ended && !(job.automatic && value & INIT_TO_GROUP)))
		return TO_ALL;
	return value & INIT_TO_GROUP ? TO_GROUP : TO_PROGRAM;
}

static void forward_signal(int value)
{
	const int sig = value & 0xff;
	const enum reach reach = reach_of(value);
	const pid_t found = job.automatic ? getpgid(job.program) : 0;
	const pid_t group = found > 1 ? found : job.program;

	if (value & (INIT_FOREGROUND | INIT_BACKGROUND))
		give_terminal(value & INIT_FOREGROUND ? group : getpid());
	if (value & INIT_END_PARENT && job.parent && !has_lost_placeholder)
		(void)kill(job.parent, INIT_SIGNAL);
	if (sig < 1 || sig > SIGRTMAX)
		return;
	if (reach == TO_ALL)
		(void)kill(-1, sig);
	else if (ended)
		signal_former_group(sig);
	else
		(void)kill(reach == TO_GROUP ? -group : job.program, sig);
	if (value & INIT_TO_ALL)
		(void)kill(-1, SIGCONT);
	if (sig == SIGTERM && reach > terminated)
		terminated = reach;
}

/* Sends SIGTERM to the processes that have not got it. Returns false if there are none. */
static bool terminate_the_rest(void)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *entry;
	bool has_found = false;

	if (terminated == TO_PROGRAM)
		return kill(-1, SIGTERM) == 0;
	if (terminated == TO_ALL || fd_opendir(AT_FDCWD, "/proc", &dir) < 0)
		return false;
	while ((entry = readdir(dir))) {
		const pid_t pid = (pid_t)number_parse(entry->d_name, 2, INT32_MAX);

		if (pid > 1 && getpgid(pid) != job.program)
			has_found |= kill(pid, SIGTERM) == 0;
	}
	return has_found;
}

/* A script dies of SIGTERM at once, but the programs below it may have work to save. */
static void on_grace_over(void)
{
	if (terminated == TO_NOBODY || is_in_last_grace)
		end_job(true);
	is_in_last_grace = true;
	report.end.killed_others = terminate_the_rest();
	alarm(TERM_GRACE_SECONDS);
}

static void on_signal(const siginfo_t *si)
{
	const bool queued = si->si_code == SI_QUEUE;

	/* The si_pid of a sender outside the pid namespace is 0. */
	if (si->si_signo == INIT_SIGNAL && queued && !si->si_pid)
		forward_signal(si->si_value.sival_int);
	else if (si->si_signo == STATUS_SIGNAL && queued && job.parent && si->si_pid == job.parent)
		on_status(si->si_value.sival_int);
	if (si->si_signo == SIGCHLD || ended) {
		const bool has_others = reap_children();
		sigset_t pending;

		if (ended && !has_others)
			end_job(false);
		if (ended && si->si_signo == SIGALRM && !job.wait_all)
			on_grace_over();
		if (ended && (job.automatic || job.wait_all))
			report_orphans();
		/* Somebody has killed the placeholder just as it learnt the status. */
		if (!has_others && sigpending(&pending) == 0 &&
		    !sigismember(&pending, STATUS_SIGNAL))
			_exit(0);
	}
}

int main(int argc, char **argv)
{
	sigset_t set;

	version_exit_if_asked(argc, argv);
	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	waiting_become_first();
	job = init_start();

	sigemptyset(&set);
	sigaddset(&set, SIGALRM);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, STATUS_SIGNAL);
	sigaddset(&set, INIT_SIGNAL);
	for (;;) {
		siginfo_t si;

		if (sigwaitinfo(&set, &si) > 0)
			on_signal(&si);
	}
}
