/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts the job's program, in a separate process group, as a shell would, so that job control
 * works. The program gets the user's identity, limits and directory, and the PID of its deputy.
 *
 * Its parent is a placeholder with the PID of the deputy's parent, because programs take a parent
 * of 1 for the death of their caller. The placeholder only tells process 1 what the program does.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>
#include <linux/capability.h>
#include <linux/magic.h>
#include <linux/sched.h>

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/tether_mark.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/files/identity.h"
#include "job/init/init_priv.h"

#define QUEUE_RETRY_USEC 10000
#define LAST_PID "/proc/sys/kernel/ns_last_pid"

int init_error_fd = INIT_ERROR_FD;

void init_fail(enum init_stage stage, uint32_t detail, int error)
{
	struct init_error e = {stage, detail, (uint32_t)error};

	if (write(init_error_fd, &e, sizeof(e)) != sizeof(e))
		_exit(125);
	_exit(126);
}

static bool is_of_mfs(const char *path)
{
	struct statfs st;

	return statfs(path, &st) == 0 && st.f_type == FUSE_SUPER_MAGIC;
}

/* The system's programs come through other mounts, and with same_trees they are this node's own. */
static bool is_same_program(const struct init_spec *s)
{
	_cleanup_fd_ int fd = open(s->program, O_PATH | O_CLOEXEC);
	struct stat st;

	if (descriptor_is_file(fd, s->program_inode))
		return true;
	return fd >= 0 && fstat(fd, &st) == 0 && st.st_uid == 0 &&
	       (file_inode(st.st_ino) == file_inode(s->program_inode) ||
		(!is_of_mfs(s->program) && is_of_mfs("/")));
}

/* The caller's directory keeps its number while the caller is in it, but not its name. */
static void enter_directory(const struct init_spec *s)
{
	struct stat st;

	if (chdir(s->cwd) < 0 || (s->cwd_inode && stat(".", &st) < 0))
		init_fail(INIT_STAGE_CWD, 0, errno);
	if (s->cwd_inode && file_inode(st.st_ino) != s->cwd_inode)
		init_fail(INIT_STAGE_CWD, 0, ESTALE);
}

/* With same_trees, this node may lack the library. The loader would only warn about that. */
static bool lacks_far_library(const struct init_spec *s)
{
	for (const char *const *variable = s->envp; *variable; variable++)
		if (far_is_preload(*variable))
			return access(FAR_LIBRARY, R_OK) < 0;
	return false;
}

static void enter_split_dir(uint32_t pid)
{
	char path[sizeof(INIT_SPLIT_DIR) + 16];

	snprintf(path, sizeof(path), INIT_SPLIT_DIR, pid);
	if (chdir(path) < 0)
		init_fail(INIT_STAGE_CWD, 0, errno);
}

struct loaded_spec {
	struct init_spec spec;
	void *data;
	size_t size;
};

static struct loaded_spec load_spec(void)
{
	struct loaded_spec l = {0};
	struct stat st;
	int r;

	if (fstat(INIT_SPEC_FD, &st) < 0 || st.st_size <= 0 || st.st_size > INIT_SPEC_MAX)
		init_fail(INIT_STAGE_INIT, 0, EINVAL);
	l.size = (size_t)st.st_size;
	l.data = mmap(NULL, l.size, PROT_READ, MAP_SHARED, INIT_SPEC_FD, 0);
	if (l.data == MAP_FAILED)
		init_fail(INIT_STAGE_INIT, 0, errno);
	r = init_spec_unpack(&l.spec, l.data, l.size);
	if (r < 0)
		init_fail(INIT_STAGE_INIT, 0, -r);
	return l;
}

static void unload_spec(struct loaded_spec *l)
{
	init_spec_done(&l->spec);
	munmap(l->data, l->size);
}

/* --------------------------------------------------------------------------- the program */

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
	init_fail(INIT_STAGE_LIMITS, want->resource, errno);
}

static void drop_capabilities(uint64_t except)
{
	const int r = init_drop_capabilities(except);

	if (r < 0)
		init_fail(INIT_STAGE_CREDENTIALS, 0, -r);
}

/* A job that never moves needs no filter, but must not gain privileges either. */
static void restrict_calls(const struct init_spec *s)
{
	int r;

	if (s->never_moves)
		r = prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) < 0 ? -errno : 0;
	else
		r = init_install_filter();
	if (r < 0)
		init_fail(INIT_STAGE_CREDENTIALS, 1, -r);
}

void init_become_user(const struct init_spec *s)
{
	drop_capabilities(0);
	if (setgroups(s->group_count, s->groups) < 0 || setresgid(s->gid, s->gid, s->gid) < 0 ||
	    setresuid(s->uid, s->uid, s->uid) < 0)
		init_fail(INIT_STAGE_CREDENTIALS, 0, errno);
}

static void open_output(const char *path, int flags)
{
	struct stat st;
	const bool is_special = stat(path, &st) == 0 && !S_ISREG(st.st_mode);
	const int appends = O_APPEND | (is_special ? 0 : INIT_APPENDS_UNTIL_SEEK);
	const int fd =
		open(path, O_WRONLY | O_CREAT | O_NOCTTY | O_CLOEXEC | appends | flags, 0666);

	if (fd < 0 || dup2(fd, STDOUT_FILENO) < 0 || dup2(fd, STDERR_FILENO) < 0)
		init_fail(INIT_STAGE_OUTPUT, 0, errno);
	(void)lseek(fd, 0, SEEK_END);
}

static void report_changed_scripts(const struct init_spec *s)
{
	for (uint32_t i = 0; i < s->script_count; i++) {
		uint64_t digest = 0;
		const int r = script_digest(s->scripts[i].path, &digest);
		const struct init_error change = {INIT_STAGE_SCRIPT, i, (uint32_t)-r};

		if ((r < 0 || digest != s->scripts[i].digest) &&
		    write(init_error_fd, &change, sizeof(change)) != sizeof(change))
			_exit(125);
	}
}

static int terminal_fd(void)
{
	for (int fd = 0; fd < 3; fd++)
		if (isatty(fd))
			return fd;
	return -1;
}

/* This fails if mosixd itself runs under a filter with a listener; the guest then logs that. */
static void install_tether(const struct init_spec *s)
{
	const struct sock_fprog program = {
		(unsigned short)(s->tether_size / sizeof(struct sock_filter)),
		(struct sock_filter *)(uintptr_t)s->tether};
	const long listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, TETHER_FLAGS, &program);

	/* An automatic child would go wrong without it. A low ulimit is no reason to go without. */
	if (listener < 0
		    ? s->automatic || errno == EMFILE
		    : unix_send_fd(init_error_fd, "", 1, (int)listener, TETHER_UNHELD_SEND) < 0)
		init_fail(INIT_STAGE_CREDENTIALS, 1, errno);
}

[[noreturn]] static void exec_program(const struct init_spec *s, int tty)
{
	if (!s->follows_group || getppid() == 1)
		(void)setpgid(0, 0);
	if (tty >= 0 && !s->background)
		(void)tcsetpgrp(tty, getpgrp());
	/* The OOM killer takes jobs first. Set from outside, the value could not be lowered. */
	(void)file_write_at(AT_FDCWD, "/proc/self/oom_score_adj", "1000");
	reset_signals(s->ignored_signals);
	umask((mode_t)s->umask);
	for (size_t i = 0; i < s->limit_count; i++)
		if (s->limits[i].resource != RLIMIT_NOFILE)
			set_limit(&s->limits[i]);
	init_become_user(s);
	enter_directory(s);
	report_changed_scripts(s);
	if (s->output)
		open_output(s->output, s->keeps_output ? 0 : O_TRUNC);
	if ((s->program_inode && !is_same_program(s)) || (s->automatic && lacks_far_library(s)))
		init_fail(INIT_STAGE_EXEC, 0, ESTALE);
	/* Not sooner: a held stat() may need a pull, and a job cannot move while it starts. */
	if (s->tether_size)
		install_tether(s);
	/* Nobody can send a descriptor while its user has more in flight than this limit. */
	for (size_t i = 0; i < s->limit_count; i++)
		if (s->limits[i].resource == RLIMIT_NOFILE)
			set_limit(&s->limits[i]);
	(void)syscall(SYS_rt_sigprocmask, SIG_SETMASK, &s->blocked_signals, NULL,
		      sizeof(s->blocked_signals));
	environ = (char **)s->envp;
	execvp(s->program, (char **)s->argv);
	/* A program below /dev or /run of the home node does not exist here: try argv[0]. */
	if (errno == ENOENT && !s->automatic)
		execvp(s->argv[0], (char **)s->argv);
	init_fail(INIT_STAGE_EXEC, 0, errno);
}

/* --------------------------------------------------------------------------- process IDs */

/* Returns the number in the file @path, or 0. */
static uint64_t read_number(const char *path)
{
	uint64_t value = 0;

	(void)file_read_number(AT_FDCWD, path, 10, &value);
	return value;
}

uint64_t init_last_pid(void)
{
	return read_number(LAST_PID);
}

/*
 * Makes the pids of the job's other processes start at a random number, unless the guest has set
 * one. Programs name files in /tmp after their pid, and jobs share /tmp, so the names would collide
 * if every job counted from 1.
 */
static void randomise_first_pid(void)
{
	unsigned int random;
	char text[16];

	if (init_last_pid() >= INIT_PIDS_MIN - 1 ||
	    getrandom(&random, sizeof(random), GRND_NONBLOCK) != sizeof(random))
		return;
	/* pid_max may be as low as 32768. */
	snprintf(text, sizeof(text), "%u", 10000 + random % 20000);
	(void)file_write_at(AT_FDCWD, LAST_PID, text);
}

/* True if this node has PIDs as high as @pid. */
static bool is_possible_pid(uint32_t pid)
{
	return pid < read_number("/proc/sys/kernel/pid_max");
}

/* Forks a child with the PID @pid, or with any if that is 0. */
static pid_t fork_as(pid_t pid)
{
	struct clone_args args = {
		.exit_signal = SIGCHLD, .set_tid = (uintptr_t)&pid, .set_tid_size = 1};
	const pid_t child = pid ? (pid_t)syscall(SYS_clone3, &args, sizeof(args)) : fork();

	if (child < 0)
		init_fail(INIT_STAGE_INIT, 1, errno);
	return child;
}

/* Only the program gets a real-time policy. The job's signals must not wait behind it. */
static void leave_real_time(void)
{
	const int policy = sched_getscheduler(0);

	if (policy == SCHED_FIFO || policy == SCHED_RR)
		(void)sched_setscheduler(0, SCHED_OTHER, &(struct sched_param){0});
}

static void tell_status(int status)
{
	while (sigqueue(1, STATUS_SIGNAL, (union sigval){.sival_int = status}) < 0 &&
	       errno == EAGAIN)
		usleep(QUEUE_RETRY_USEC);
}

/* Returns when the program has ended, or when process 1 wants to be its parent. */
static void follow_program(pid_t program)
{
	siginfo_t si = {0};
	pid_t changed = 0;
	sigset_t set;
	int status;

	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, INIT_SIGNAL);
	while (changed == 0 && !(si.si_signo == INIT_SIGNAL && si.si_pid == 1)) {
		if (sigwaitinfo(&set, &si) != SIGCHLD)
			continue;
		while ((changed = waitpid(program, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0)
			tell_status(status);
	}
}

[[noreturn]] static void be_parent(struct loaded_spec *l, int tty)
{
	const bool adopts = l->spec.adopts;
	pid_t program;

	/* The tether knows us by this name, and the program may signal us at once. */
	(void)prctl(PR_SET_NAME, INIT_PLACEHOLDER_NAME);
	if (l->spec.follows_group)
		(void)setpgid(0, 0);
	restrict_calls(&l->spec);
	program = adopts ? (pid_t)l->spec.pid : fork_as((pid_t)l->spec.pid);
	if (!program)
		exec_program(&l->spec, tty);
	drop_capabilities(0);
	unload_spec(l);
	(void)close_range(0, ~0U, 0);
	leave_real_time();
	follow_program(program);
	_exit(0);
}

struct started init_start(void)
{
	struct loaded_spec l = load_spec();
	const struct init_spec *s = &l.spec;
	const int tty = terminal_fd();
	struct started job = {.wait_all = s->wait_all, .automatic = s->automatic};
	int r = s->has_clock_offsets ? time_namespace_enter_new(s->clock_offsets) : 0;

	if (r < 0)
		init_fail(INIT_STAGE_CLOCKS, 0, -r);
	r = init_bound_capabilities();
	if (r < 0)
		init_fail(INIT_STAGE_CREDENTIALS, 0, -r);
	(void)setsid();
	if (tty >= 0)
		(void)ioctl(tty, TIOCSCTTY, 0);
	if (!s->adopts)
		descriptors_install(s);
	else
		enter_split_dir(s->pid);
	randomise_first_pid();
	job.other_pid = s->pid && !is_possible_pid(s->pid > s->parent_pid ? s->pid : s->parent_pid);
	if (job.other_pid && s->automatic)
		init_fail(INIT_STAGE_INIT, 1, ERANGE);
	if (s->parent_pid && !job.other_pid) {
		job.program = (pid_t)s->pid;
		job.parent = fork_as((pid_t)s->parent_pid);
		if (!job.parent)
			be_parent(&l, tty);
	} else if (s->adopts) {
		job.program = (pid_t)s->pid;
	} else {
		job.program = fork_as(job.other_pid ? 0 : (pid_t)s->pid);
		if (!job.program) {
			restrict_calls(s);
			exec_program(s, tty);
		}
	}
	/* If /proc is another job's, criu makes us mount our own in our directory for a moment. */
	drop_capabilities(s->adopts ? 1u << CAP_SYS_ADMIN : 0);
	unload_spec(&l);
	descriptors_release();
	leave_real_time();
	return job;
}
