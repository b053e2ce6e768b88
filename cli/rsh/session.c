/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's side of wire.h; see session.h. */
#include "cli/rsh/session.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/rsh/pump.h"
#include "cli/rsh/wire.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/safe_text.h"
#include "common/system/child.h"
#include "common/system/proc.h"
#include "job/scratch/home_tmp.h"

/* If the part has one of these, the caller's value is meant for another node. */
static const char *const node_variables[] = {"CUDA_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER",
					     "ROCR_VISIBLE_DEVICES", "MOSIX_GPUS", "TMPDIR"};

[[noreturn]] static void fail(const char *action, const char *what)
{
	const int error = errno;
	struct utsname u = {0};
	struct err e;

	(void)uname(&u);
	err_sys(&e, -error, "%s: cannot %s %s", u.nodename, action, what);
	fprintf(stderr, "mosix-rsh: %s\n", text_make_safe(e.text));
	_exit(RSH_EXIT_FAILED);
}

/* The part has the hard limits of its job, unless this node allows less. */
static void take_limits(const struct rsh_request *r)
{
	for (unsigned int i = 0; i < ARRAY_SIZE(r->limits); i++) {
		struct rlimit own;

		if (getrlimit(i, &own) < 0)
			continue;
		own.rlim_max = MIN(own.rlim_max, r->limits[i].rlim_max);
		own.rlim_cur = MIN(own.rlim_max, r->limits[i].rlim_cur);
		if (setrlimit(i, &own) < 0)
			fail("set", "the caller's limits");
	}
}

[[noreturn]] static void become_shell(const struct rsh_request *r, const int fds[PUMP_STREAMS])
{
	const char *values[ARRAY_SIZE(node_variables)], *at_home = home_tmp_path(r->directory);

	for (int i = 0; i < PUMP_STREAMS; i++)
		if (dup2(fds[i], i) < 0)
			fail("set up", "the command's streams");
	for (size_t i = 0; i < ARRAY_SIZE(values); i++)
		values[i] = getenv(node_variables[i]);
	environ = r->environment;
	for (size_t i = 0; i < ARRAY_SIZE(values); i++)
		if (values[i] && setenv(node_variables[i], values[i], true) < 0)
			fail("set", node_variables[i]);
	umask(r->umask);
	if (chdir(r->directory) < 0 && (!at_home || chdir(at_home) < 0))
		fail("enter", r->directory);
	take_limits(r);
	execv(r->argv[0], r->argv);
	fail("run", r->argv[0]);
}

/* Returns the shell's pid and our ends of its pipes, or a negative errno. */
static pid_t start_shell(const struct rsh_request *r, int ret_fds[PUMP_STREAMS])
{
	const struct child_setup setup = {.own_group = true, .unblock_signals = true};
	int theirs[PUMP_STREAMS];
	pid_t pid;

	for (int i = 0; i < PUMP_STREAMS; i++) {
		int ends[2];

		if (pipe2(ends, O_CLOEXEC) < 0)
			return -errno;
		theirs[i] = ends[i != STDIN_FILENO];
		ret_fds[i] = ends[i == STDIN_FILENO];
		(void)fd_set_nonblock(ret_fds[i], true);
	}
	pid = child_fork(&setup, NULL);
	if (pid == 0)
		become_shell(r, theirs);
	if (pid > 0)
		(void)setpgid(pid, pid); /* a signal may come before the child runs */
	for (int i = 0; i < PUMP_STREAMS; i++)
		fd_close(theirs[i]);
	return pid;
}

/* Returns once the client has the command's status, or a negative errno if it is gone before. */
static int relay(struct chan *c, struct pump *p, pid_t shell, pid_t signalled, int children)
{
	struct chan_frame f;
	uint8_t body[4];
	int status = -1, r;

	while (status < 0 || !pump_has_ended_output(p)) {
		struct signalfd_siginfo info;
		int ended;

		r = pump_step(p, children, &f);
		if (r < 0)
			return r;
		if (r > 0 && f.type == RSH_SIGNAL && f.len == 1)
			(void)kill(signalled, f.body[0]);
		if (read(children, &info, sizeof(info)) < 0)
			continue;
		for (pid_t pid; (pid = waitpid(-1, &ended, WNOHANG)) > 0;)
			status = pid == shell ? ended : status;
	}
	le_put(body, (uint32_t)status, sizeof(body));
	r = chan_send(c, RSH_EXIT, body, sizeof(body), -1);
	/* If we closed first, TCP could drop the last output. */
	while (r == 0 && chan_recv(c, &f, -1) > 0)
		;
	return r;
}

static int kill_child(void *arg, pid_t child)
{
	(void)kill(child, SIGKILL);
	return 0;
}

/* The orphans of the command become our children, even if they have left its process group. */
static void kill_command(pid_t shell)
{
	(void)kill(-shell, SIGKILL);
	while (proc_each_child(getpid(), kill_child, NULL) == 0 && wait(NULL) > 0)
		;
}

static int watch_children(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	(void)signal(SIGCHLD, SIG_DFL);
	(void)sigprocmask(SIG_BLOCK, &set, NULL);
	(void)prctl(PR_SET_CHILD_SUBREAPER, 1);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

void session_serve(struct chan *c)
{
	_cleanup_fd_ int children = watch_children();
	_cleanup_(pump_freep) struct pump *p = NULL;
	struct rsh_request request;
	int fds[PUMP_STREAMS];
	struct chan_frame f;
	pid_t shell;

	if (children < 0 || chan_send(c, RSH_READY, NULL, 0, -1) < 0 || chan_recv(c, &f, -1) < 0 ||
	    f.type != RSH_REQUEST || rsh_request_unpack(f.body, f.len, &request) < 0)
		return;
	shell = start_shell(&request, fds);
	free(request.argv);
	if (shell < 0)
		return;
	(void)signal(SIGPIPE, SIG_IGN);
	p = pump_new(c, fds, true);
	if (!p || relay(c, p, shell, request.spreads_signals ? shell : -shell, children) < 0)
		kill_command(shell);
}
