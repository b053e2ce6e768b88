/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forks twins, and gives them their looks; see twin.h. */
#include "job/twins/twin.h"

#include <errno.h>
#include <grp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/sched.h>

constexpr int RENAME_SIGNAL = SIGSTKFLT;

/* Each twin has a copy at this address. Linux shows arguments only from anonymous memory. */
static struct looks {
	char name[PROCESS_NAME_BYTES];
	size_t length;
	uint8_t arguments[PROCESS_ARGUMENTS_MAX];
} *looks;

int twin_prepare(void)
{
	const int flags = MAP_PRIVATE | MAP_ANONYMOUS;

	/* cppcheck-suppress invalidFunctionArg ; there is no file */
	looks = mmap(nullptr, sizeof(*looks), PROT_READ | PROT_WRITE, flags, -1, 0);
	return looks == MAP_FAILED ? -errno : 0;
}

/* Returns the number of bytes that count. */
static size_t set_looks(const struct process_record *r)
{
	memcpy(looks->name, r->name, sizeof(looks->name));
	looks->length = r->length;
	if (r->length) {
		memcpy(looks->arguments, r->arguments, r->length);
		looks->arguments[r->length - 1] = '\0';
	}
	return offsetof(struct looks, arguments) + r->length;
}

/* A twin uses none of the other addresses, which must only be valid. */
static void put_on_looks(int unused)
{
	const uintptr_t start = (uintptr_t)looks->arguments, end = start + looks->length;
	const struct prctl_mm_map map = {
		.start_code = start,
		.end_code = start + 1,
		.start_data = start,
		.end_data = start,
		.start_brk = start,
		.brk = start,
		.start_stack = start,
		.arg_start = start,
		.arg_end = end,
		.env_start = end,
		.env_end = end,
		.exe_fd = UINT32_MAX,
	};

	/* NOLINTBEGIN(bugprone-signal-handler): these are plain system calls */
	(void)prctl(PR_SET_MM, PR_SET_MM_MAP, &map, sizeof(map), 0);
	(void)prctl(PR_SET_NAME, looks->name);
	/* NOLINTEND(bugprone-signal-handler) */
}

/* It has a copy of its parent's memory, so its user must not be able to look into it. */
[[noreturn]] static void be_twin(pid_t parent, uid_t uid, gid_t gid)
{
	sigset_t none;

	if (close_range(0, ~0u, 0) < 0 || ptrace(PTRACE_TRACEME) < 0 || setgroups(0, nullptr) < 0 ||
	    setresgid(gid, gid, gid) < 0 || setresuid(uid, uid, uid) < 0 ||
	    prctl(PR_SET_DUMPABLE, 0) < 0 || prctl(PR_SET_PDEATHSIG, SIGKILL) < 0 ||
	    getppid() != parent)
		_exit(1);
	put_on_looks(0);
	(void)sigaction(RENAME_SIGNAL, &(struct sigaction){.sa_handler = put_on_looks}, nullptr);
	sigemptyset(&none);
	for (;;)
		(void)sigsuspend(&none);
}

static pid_t fork_as(pid_t pid)
{
	struct clone_args args = {
		.exit_signal = SIGCHLD, .set_tid = (uintptr_t)&pid, .set_tid_size = 1};
	const pid_t child = (pid_t)syscall(SYS_clone3, &args, sizeof(args));

	if (child > 0)
		(void)setpgid(child, child);
	return child < 0 ? -errno : child;
}

int twin_start(const struct process_record *r, uid_t uid, gid_t gid)
{
	const pid_t parent = getpid();
	pid_t child;

	(void)set_looks(r);
	child = fork_as(r->pid);
	if (!child)
		be_twin(parent, uid, gid);
	return child < 0 ? child : 0;
}

int twin_rename(const struct process_record *r)
{
	const struct iovec part = {looks, set_looks(r)};

	return process_vm_writev(r->pid, &part, 1, &part, 1, 0) < 0 ||
			       kill(r->pid, RENAME_SIGNAL) < 0
		       ? -errno
		       : 0;
}

void twin_end(pid_t pid)
{
	int status;

	(void)kill(pid, SIGKILL);
	while (waitpid(pid, &status, 0) == pid && WIFSTOPPED(status))
		;
}

/* A group lasts until its leader is reaped, and then as long as it has a member. */
void twin_join_group(pid_t pid, pid_t group)
{
	pid_t leader;

	if (group > 1 && setpgid(pid, group) == 0)
		return;
	leader = group > 1 ? fork_as(group) : -1;
	if (!leader)
		_exit(0);
	(void)setpgid(pid, leader > 0 ? leader : pid);
	if (leader > 0)
		twin_end(leader);
}

/* At a shutdown, process 1 signals all that is left. A job on another node is to outlive that. */
bool twin_take_signal(pid_t pid, int sig)
{
	siginfo_t info = {};
	const bool is_known = ptrace(PTRACE_GETSIGINFO, pid, nullptr, &info) == 0;
	const bool is_ours = info.si_code == SI_USER && info.si_pid == getpid();

	(void)ptrace(PTRACE_CONT, pid, nullptr, (long)(is_ours ? sig : 0));
	return is_known && !is_ours && info.si_pid != 1;
}
