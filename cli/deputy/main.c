/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * main() of mosix-deputy, which mosix-watcher puts in the place of a program that is worth another
 * node (job/watcher/deputy_call.h). It starts the program as an automatic child and stands in for
 * it. If it is certain that no such job has begun, it executes the program after all.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "cli/deputy/after_split.h"
#include "cli/deputy/ties.h"
#include "cli/run/deputy.h"
#include "cli/run/user/open_file.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/own_proc.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/version.h"
#include "job/watcher/deputy_call.h"

struct program {
	int exe;
	const char *path;
	char **exe_argv; /* for @exe */
	char **argv;     /* for @path; NULL if they are not known */
	bool is_script, is_worker;
	uint32_t rivals;
};

/* Undoes DEPUTY_CALL_ESCAPE. The kernel puts the strings side by side, so the "L" fits between. */
static void restore_environment(char **from)
{
	char **to = environ = from;

	for (; *from; from++) {
		if (from[1] && strcmp(*from, DEPUTY_CALL_ESCAPE) == 0) {
			from++;
			*--*from = 'L';
		}
		*to++ = *from;
	}
	*to = NULL;
}

static bool take_call(char **argv, struct program *ret)
{
	const char *call = getenv(DEPUTY_CALL_NAME);
	uint64_t fd, rivals, is_script;

	if (!call || !environ[1] ||
	    strncmp(environ[1], DEPUTY_CALL_PATH, strlen(DEPUTY_CALL_PATH)) != 0 ||
	    !number_take(&call, 10, &fd))
		return false;
	call += *call == ' ';
	if (!argv[0] || !number_take(&call, 10, &rivals))
		return false;
	call += *call == ' ';
	if (!number_take(&call, 10, &is_script))
		return false;
	*ret = (struct program){.exe = (int)fd,
				.path = environ[1] + strlen(DEPUTY_CALL_PATH),
				.exe_argv = argv,
				.argv = argv,
				.is_script = is_script,
				.is_worker = number_after(call, "", 10),
				.rivals = (uint32_t)rivals};
	restore_environment(environ + 2);
	fd_set_cloexec(ret->exe, true);
	/* A script's path follows its interpreter, and perhaps one option. */
	if (ret->is_script && argv[1] && strcmp(argv[1], ret->path) == 0)
		ret->argv = argv + 1;
	else if (ret->is_script)
		ret->argv = argv[1] && argv[2] && strcmp(argv[2], ret->path) == 0 ? argv + 2 : NULL;
	return true;
}

/* The executable has got the number of a closed input. /dev/null keeps it until an execve(). */
static bool fill_input(struct program *p)
{
	const int exe = fcntl(p->exe, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);

	if (exe < 0)
		return false;
	close(p->exe);
	p->exe = exe;
	return open("/dev/null", O_RDONLY | O_CLOEXEC) == STDIN_FILENO;
}

/* False if the caller has removed or replaced the program since it executed it. */
static bool is_at_path(const struct program *p)
{
	struct stat open, named;

	return fstat(p->exe, &open) == 0 && stat(p->path, &named) == 0 &&
	       open.st_dev == named.st_dev && open.st_ino == named.st_ino;
}

/* A program that blocks this signal would never learn that it was killed. */
static void take_pending_kill(void)
{
	const struct timespec now = {0};
	siginfo_t info;
	sigset_t one;

	sigemptyset(&one);
	sigaddset(&one, DEPUTY_KILL_SIGNAL);
	if (sigtimedwait(&one, &info, &now) < 0)
		return;
	raise(deputy_call_is_kill(info.si_signo, info.si_code, info.si_int) ? SIGKILL
									    : info.si_signo);
}

static int run_here(const struct program *p)
{
	take_pending_kill();
	if (is_at_path(p))
		execv(p->path, p->exe_argv);
	else if (p->is_script && p->argv)
		execv(p->path, p->argv);
	execveat(p->exe, "", p->exe_argv, environ, AT_EMPTY_PATH);
	voice_say(&voice_of_child, "cannot run %s: %s", p->path, strerror(errno));
	return RUN_EXIT_CANNOT_RUN;
}

static void report(struct deputy_report r)
{
	const struct sockaddr_un to = {AF_UNIX, WATCHER_SOCKET};
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd >= 0)
		(void)sendto(fd, &r, sizeof(r), MSG_DONTWAIT, (const struct sockaddr *)&to,
			     sizeof(to));
}

static struct run_automatic describe(const struct program *p)
{
	struct run_automatic a = {.rivals = p->rivals, .is_worker = p->is_worker};

	(void)syscall(SYS_rt_sigprocmask, SIG_BLOCK, NULL, &a.blocked_signals,
		      sizeof(a.blocked_signals));
	if (!p->is_script)
		a.program_inode = open_file_number(p->exe);
	return a;
}

static bool is_tied(const struct program *p)
{
	struct err obstacle = {0};

	if (!ties_keep_here(p->path, p->argv, &obstacle))
		return false;
	if (*obstacle.text)
		voice_report_obstacle(basename(p->path), obstacle.text);
	return true;
}

/* This and the next return false if the program has not begun. */
static bool serve_child(struct deputy *d, const char *name, struct deputy_end *ret)
{
	struct deputy_result o;
	struct err e;

	if (deputy_start(d, &e) == 0) {
		*ret = deputy_run(d);
		o = deputy_result(d);
		report((struct deputy_report){o.was_pulled ? DEPUTY_PULLED : DEPUTY_ENDED,
					      o.cpu_usec, o.stream_bytes});
		return true;
	}
	o = deputy_result(d);
	if (o.never_ran) {
		if (o.was_refused)
			report((struct deputy_report){.outcome = DEPUTY_STAYS});
		if (o.tied_fd) {
			ties_blame_descriptor(o.tied_fd, &e);
			voice_report_obstacle(name, e.text);
		}
		return false;
	}
	voice_say(deputy_voice(d), "%s is lost: %s", name, e.text);
	*ret = (struct deputy_end){.signal = SIGKILL};
	return true;
}

static bool run_as_child(const struct program *p, struct deputy_end *ret)
{
	const struct run_automatic automatic = describe(p);
	const struct run_opts opts = {.program = p->path,
				      .name = basename(p->path),
				      .argv = p->argv,
				      .inherits = true,
				      .automatic = &automatic};
	struct deputy *d = deputy_new(&opts);
	const bool has_begun = d && serve_child(d, opts.name, ret);

	deputy_free(d);
	return has_begun;
}

/* This runs only while there is no job, because the deputy blocks the signal later. */
static void on_kill_signal(int sig, siginfo_t *info, void *context)
{
	signal(sig, SIG_DFL);
	raise(deputy_call_is_kill(sig, info->si_code, info->si_int) ? SIGKILL : sig);
}

/* A program that would ignore the signal must inherit that. */
static void take_kills(void)
{
	const struct sigaction action = {.sa_sigaction = on_kill_signal, .sa_flags = SA_SIGINFO};
	struct sigaction before;

	if (sigaction(DEPUTY_KILL_SIGNAL, NULL, &before) == 0 && before.sa_handler == SIG_DFL)
		sigaction(DEPUTY_KILL_SIGNAL, &action, NULL);
}

int main(int argc, char **argv)
{
	const char *proxy = getenv(DEPUTY_CALL_PROXY);
	struct deputy_end end;
	struct program p;

	proc_use_directory(own_proc_path());
	if (!proxy || environ[1])
		take_kills();
	if (getenv(DEPUTY_CALL_SPLIT) && !environ[1]) {
		end = after_split_run();
		return deputy_end(&end);
	}
	if (proxy && !environ[1]) {
		after_split_run_proxy(proxy);
		return EXIT_SUCCESS;
	}
	if (!take_call(argv, &p)) {
		version_exit_if_asked(argc, argv);
		fputs("mosix-deputy: started under mosix-run --spread, not by hand\n", stderr);
		return RUN_EXIT_FAILED;
	}
	deputy_set_title(p.path);
	/* After a failed execve(), the watcher takes the next program for a script. */
	if (!p.argv || p.is_script == is_at_path(&p) ||
	    (p.exe == STDIN_FILENO && !fill_input(&p)) || is_tied(&p) || !run_as_child(&p, &end))
		return run_here(&p);
	return deputy_end(&end);
}
