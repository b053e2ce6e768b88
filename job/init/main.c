/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosix-init is pid 1 of a job; init.h describes how the guest drives it. It leads the session and
 * starts the program in a separate process group, as a shell would, so that job control works. The
 * program gets the user's identity, limits and directory, and a random first pid. mosix-init then
 * reaps children, forwards signals, hands over the terminal and writes each state change of the
 * program to a file. It uses little memory and holds no descriptors that a move would have to
 * handle.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include "common/version.h"
#include "job/init/init.h"

/* From linux/close_range.h, which clashes with glibc's unistd.h on some releases. */
#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1U << 2)
#endif

#define STATE_TRIES 100
#define STATE_RETRY_USEC 100000

static void exit_with_error(enum init_stage stage, uint32_t detail, int error)
{
	struct init_error e = {stage, detail, (uint32_t)error};

	if (write(INIT_ERROR_FD, &e, sizeof(e)) != sizeof(e))
		_exit(125);
	_exit(126);
}

static void load_spec(struct init_spec *ret)
{
	struct stat st;
	void *data;
	int r;

	if (fstat(INIT_SPEC_FD, &st) < 0 || st.st_size <= 0 || st.st_size > INIT_SPEC_MAX)
		exit_with_error(INIT_STAGE_INIT, 0, EINVAL);
	data = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_SHARED, INIT_SPEC_FD, 0);
	if (data == MAP_FAILED)
		exit_with_error(INIT_STAGE_INIT, 0, errno);
	r = init_spec_unpack(ret, data, (size_t)st.st_size);
	if (r < 0)
		exit_with_error(INIT_STAGE_INIT, 0, -r);
}

static void reset_signals(uint64_t ignored)
{
	for (int sig = 1; sig <= SIGRTMAX; sig++) {
		struct sigaction sa = {.sa_handler = SIG_DFL};

		if (ignored >> (sig - 1) & 1)
			sa.sa_handler = SIG_IGN;
		(void)sigaction(sig, &sa, NULL); /* fails for KILL, STOP and libc's signals */
	}
}

/* Sets a resource limit, capped at this node's hard limit if that is lower. */
static void set_limit(const struct init_limit *want)
{
	__rlimit_resource_t resource = (__rlimit_resource_t)want->resource;
	struct rlimit l = {want->soft, want->hard}, have;

	if (setrlimit(resource, &l) >= 0)
		return;
	if (errno == EPERM && getrlimit(resource, &have) >= 0) {
		l.rlim_max = l.rlim_max < have.rlim_max ? l.rlim_max : have.rlim_max;
		l.rlim_cur = l.rlim_cur < l.rlim_max ? l.rlim_cur : l.rlim_max;
		if (setrlimit(resource, &l) >= 0)
			return;
	}
	exit_with_error(INIT_STAGE_LIMITS, want->resource, errno);
}

static void become_user(const struct init_spec *s)
{
	int r;

	if (setgroups(s->group_count, s->groups) < 0 || setresgid(s->gid, s->gid, s->gid) < 0)
		exit_with_error(INIT_STAGE_CREDENTIALS, 0, errno);
	for (size_t i = 0; i < s->limit_count; i++)
		set_limit(&s->limits[i]);
	/* A job that never moves needs no filter, but must not gain privileges either. */
	if (s->never_moves)
		r = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ? -errno : 0;
	else
		r = init_install_filter();
	if (r < 0)
		exit_with_error(INIT_STAGE_CREDENTIALS, 1, -r);
	if (setresuid(s->uid, s->uid, s->uid) < 0)
		exit_with_error(INIT_STAGE_CREDENTIALS, 0, errno);
}

static void open_output(const char *path)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_NOCTTY | O_CLOEXEC, 0666);

	if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0 || dup2(fd, STDERR_FILENO) < 0)
		exit_with_error(INIT_STAGE_OUTPUT, 0, errno);
}

static int terminal_fd(void)
{
	for (int fd = 0; fd < 3; fd++)
		if (isatty(fd))
			return fd;
	return -1;
}

static void exec_program(int tty)
{
	struct init_spec s = {0};
	sigset_t none;

	load_spec(&s);
	(void)setpgid(0, 0);
	if (tty >= 0 && !s.background)
		(void)tcsetpgrp(tty, getpid());
	reset_signals(s.ignored_signals);
	umask((mode_t)s.umask);
	become_user(&s);
	if (chdir(s.cwd) < 0)
		exit_with_error(INIT_STAGE_CWD, 0, errno);
	if (s.output)
		open_output(s.output);
	if (close_range(3, ~0U, CLOSE_RANGE_CLOEXEC) < 0)
		exit_with_error(INIT_STAGE_EXEC, 0, errno);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	environ = (char **)s.envp;
	execvp(s.program, (char **)s.argv);
	/* A program below /dev or /run of the home node does not exist here: try argv[0]. */
	if (errno == ENOENT)
		execvp(s.argv[0], (char **)s.argv);
	exit_with_error(INIT_STAGE_EXEC, 0, errno);
}

/* Points 0, 1 and 2 at /dev/null and closes all other descriptors. */
static void release_descriptors(void)
{
	int fd = open("/dev/null", O_RDWR);

	for (int i = 0; i < 3; i++)
		(void)dup2(fd, i);
	(void)close_range(3, ~0U, 0);
}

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
static void write_state(int status)
{
	static struct init_state state;
	int fd = open_state();

	state.serial++;
	state.status = (uint32_t)status;
	if (fd < 0)
		return;
	if (pwrite(fd, &state, sizeof(state), 0) < 0)
		_exit(125);
	close(fd);
}

/* True while the main process is stopped and that stop has been reported to the guest. */
static bool stopped;

static void reap_children(pid_t main_pid)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0) {
		if (pid != main_pid)
			continue;
		/*
		 * After a move the kernel reports the same stop again. The user may have continued
		 * the job meanwhile, and a second report would stop it again.
		 */
		if (WIFSTOPPED(status) && stopped)
			continue;
		stopped = WIFSTOPPED(status);
		write_state(status);
		if (WIFEXITED(status) || WIFSIGNALED(status))
			_exit(0); /* the kernel kills the rest of the container */
	}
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

static void forward_signal(pid_t main_pid, const siginfo_t *si)
{
	int value = si->si_value.sival_int, sig = value & 0xff;

	/* Accept only senders outside the pid namespace; their si_pid is 0. */
	if (si->si_code != SI_QUEUE || si->si_pid)
		return;
	if (value & (INIT_FOREGROUND | INIT_BACKGROUND))
		give_terminal(value & INIT_FOREGROUND ? main_pid : getpid());
	if (sig < 1 || sig > SIGRTMAX)
		return;
	if (sig == SIGCONT)
		stopped = false;
	if (value & INIT_TO_GROUP)
		(void)kill(-main_pid, sig);
	else
		(void)kill(main_pid, sig);
}

/*
 * Makes the job's pids start at a random number. Programs name files in /tmp after their pid, and
 * jobs share /tmp, so the names would collide if every job counted from 1.
 */
static void randomise_first_pid(void)
{
	int fd = open("/proc/sys/kernel/ns_last_pid", O_WRONLY | O_CLOEXEC);
	unsigned char digits[5];

	if (fd < 0)
		return;
	if (getrandom(digits, sizeof(digits), GRND_NONBLOCK) == sizeof(digits)) {
		/* 10000 to 29999, because pid_max may be as low as 32768. */
		digits[0] = '1' + digits[0] % 2;
		for (size_t i = 1; i < sizeof(digits); i++)
			digits[i] = '0' + digits[i] % 10;
		if (write(fd, digits, sizeof(digits)) < 0)
			errno = 0; /* harmless: pids then start at 2 */
	}
	close(fd);
}

int main(int argc, char **argv)
{
	sigset_t set;
	pid_t main_pid;
	int tty, r;

	version_exit_if_asked(argc, argv);
	sigfillset(&set);
	sigprocmask(SIG_BLOCK, &set, NULL);
	(void)setsid();
	tty = terminal_fd();
	if (tty >= 0)
		(void)ioctl(tty, TIOCSCTTY, 0);
	randomise_first_pid();
	r = init_drop_capabilities();
	if (r < 0)
		exit_with_error(INIT_STAGE_CREDENTIALS, 0, -r);
	main_pid = fork();
	if (main_pid < 0)
		exit_with_error(INIT_STAGE_INIT, 1, errno);
	if (!main_pid)
		exec_program(tty);
	(void)setpgid(main_pid, main_pid);
	release_descriptors();

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, INIT_SIGNAL);
	for (;;) {
		siginfo_t si;
		int sig = sigwaitinfo(&set, &si);

		if (sig == SIGCHLD)
			reap_children(main_pid);
		else if (sig == INIT_SIGNAL)
			forward_signal(main_pid, &si);
	}
}
