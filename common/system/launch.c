/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Starts a child that runs beside its parent in the same memory until it executes the program; see
 * launch.h. The child has its own stack and a copy of its arguments. It also shares the parent's
 * thread-local data, such as errno, so it makes its system calls without the C library.
 *
 * A copy of a parent's thousands of descriptors is slow. It also keeps files alive that the parent
 * closes, and their events make libev rebuild its whole epoll set. So the child shares the table,
 * copies only its beginning, and fetches its own descriptors from a socket there, its mailbox.
 */
#include "common/system/launch.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <utlist.h>
#include <linux/sched.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/system/child.h"

#define IN_CHILD __attribute__((no_sanitize("address", "thread", "undefined")))
#define FIRST_FD 3
#define CLOSE_WAIT_MS 200
#define MAILBOXES 4 /* further children that start at the same time copy all descriptors */

struct child {
	alignas(16) char stack[16384];
	atomic_int shares_memory;      /* the kernel clears it at execve() or exit */
	volatile int64_t closes_by_ms; /* 0 once it has closed our descriptors */
	int fds[LAUNCH_FDS_MAX];
	size_t fd_count;
	int mailbox; /* or -1 */
	struct msghdr mail;
	alignas(struct cmsghdr) char rights[CMSG_SPACE(LAUNCH_FDS_MAX * sizeof(int))];
	char **argv;
	const char **envp; /* the C library never frees these strings */
	char message[512]; /* for the log; the child appends the reason */
	size_t message_len;
	struct child *next;
};

static struct child *children;
static int mailboxes[MAILBOXES];
static size_t mailbox_count;

IN_CHILD static long call(long number, long a, long b, long c, long d)
{
	__asm__ volatile("mov %4, %%r10; syscall"
			 : "+a"(number)
			 : "D"(a), "S"(b), "d"(c), "r"(d)
			 : "rcx", "r10", "r11", "memory");
	return number;
}

IN_CHILD static long fetch_fds(struct child *c)
{
	const volatile int *received = (void *)(c->rights + CMSG_LEN(0));
	long r = call(SYS_close_range, c->mailbox + 1, ~0u, CLOSE_RANGE_UNSHARE, 0);

	if (r >= 0)
		r = call(SYS_recvmsg, c->mailbox, (long)&c->mail, MSG_DONTWAIT, 0);
	for (size_t i = 0; i < c->fd_count; i++)
		c->fds[i] = received[i];
	return c->mail.msg_flags & MSG_CTRUNC ? -EMFILE : r;
}

/* Copies the descriptors out of the way first, because one may stand at another's number. */
IN_CHILD static long move_fds(struct child *c)
{
	const long end = FIRST_FD + (long)c->fd_count;
	long r = 0;

	if (c->mailbox >= 0)
		r = fetch_fds(c);
	for (size_t i = 0; r >= 0 && i < c->fd_count; i++) {
		r = call(SYS_fcntl, c->fds[i], F_DUPFD, end, 0);
		c->fds[i] = (int)r;
	}
	if (r >= 0)
		r = call(SYS_open, (long)"/dev/null", O_RDWR, 0, 0);
	if (r >= 0)
		r = call(SYS_dup2, r, STDIN_FILENO, 0, 0);
	for (size_t i = 0; r >= 0 && i < c->fd_count; i++)
		r = call(SYS_dup2, c->fds[i], FIRST_FD + (long)i, 0, 0);
	return r < 0 ? r : call(SYS_close_range, end, ~0u, 0, 0);
}

IN_CHILD static void run_child(struct child *c)
{
	static const uint64_t zeroes[4]; /* the default action, and the empty set of signals */
	const char *reason;
	long r = move_fds(c);

	c->closes_by_ms = 0;
	call(SYS_setsid, 0, 0, 0, 0);
	for (int sig = 1; sig < NSIG; sig++)
		call(SYS_rt_sigaction, sig, (long)zeroes, 0, sizeof(*zeroes));
	call(SYS_rt_sigprocmask, SIG_SETMASK, (long)zeroes, 0, sizeof(*zeroes));
	if (r >= 0)
		r = call(SYS_execve, (long)c->argv[0], (long)c->argv, (long)c->envp, 0);
	reason = strerrordesc_np((int)-r); /* only reads a table */
	while (reason && *reason && c->message_len < sizeof(c->message) - 1)
		c->message[c->message_len++] = *reason++;
	c->message[c->message_len++] = '\n';
	call(SYS_write, STDERR_FILENO, (long)c->message, (long)c->message_len, 0);
	call(SYS_exit, CHILD_FAILED, 0, 0, 0);
}

/* glibc has no clone3() that calls a function on the new stack. */
static pid_t clone_child(const struct clone_args *args, struct child *c)
{
	long r = SYS_clone3;

	__asm__ volatile("syscall; test %%rax, %%rax; jnz 1f; mov %%rdx, %%rdi; call *%%rbx; 1:"
			 : "+a"(r)
			 : "D"(args), "S"(sizeof(*args)), "d"(c), "b"(run_child)
			 : "rcx", "r11", "cc", "memory");
	return (pid_t)r;
}

static void free_finished_children(void)
{
	struct child *c, *next;

	LL_FOREACH_SAFE (children, c, next) {
		if (c->shares_memory)
			continue;
		LL_DELETE(children, c);
		for (char **arg = c->argv; arg && *arg; arg++)
			free(*arg);
		free(c->argv);
		free(c->envp);
		free(c);
	}
}

static size_t count_strings(const char *const *list)
{
	size_t count = 0;

	while (list[count])
		count++;
	return count;
}

static int copy_arguments(struct child *c, const struct launch *l)
{
	c->argv = calloc(count_strings(l->argv) + 1, sizeof(*c->argv));
	c->envp = calloc(count_strings((const char *const *)environ) + 1, sizeof(*c->envp));
	if (!c->argv || !c->envp)
		return -ENOMEM;
	for (size_t i = 0; l->argv[i]; i++) {
		c->argv[i] = strdup(l->argv[i]);
		if (!c->argv[i])
			return -ENOMEM;
	}
	for (size_t i = 0, kept = 0; environ[i]; i++)
		if (!l->unset || strncmp(environ[i], l->unset, strlen(l->unset)) != 0)
			/* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): counted above */
			c->envp[kept++] = environ[i];
	memcpy(c->fds, l->fds, sizeof(c->fds));
	c->fd_count = l->fd_count;
	c->message_len = (size_t)snprintf(c->message, sizeof(c->message),
					  "<%d>Cannot start %.400s: ", LOG_ERR, l->argv[0]);
	return 0;
}

void launch_prepare(void)
{
	for (; mailbox_count < MAILBOXES; mailbox_count++) {
		mailboxes[mailbox_count] = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
		if (mailboxes[mailbox_count] < 0)
			return;
	}
}

static int find_free_mailbox(void)
{
	for (size_t i = 0; i < mailbox_count; i++) {
		const struct child *user;

		LL_SEARCH_SCALAR(children, user, mailbox, mailboxes[i]);
		if (!user)
			return mailboxes[i];
	}
	return -1;
}

/* Returns the mailbox, or -1. It is a new socket, because a killed child may have left its mail. */
static int post_fds(struct child *c)
{
	const size_t bytes = c->fd_count * sizeof(*c->fds);
	const struct cmsghdr head = {
		.cmsg_len = CMSG_LEN(bytes), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
	int ends[2], mailbox = find_free_mailbox();

	if (mailbox < 0 || socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0, ends) < 0)
		return -1;
	memcpy(c->rights, &head, sizeof(head));
	memcpy(c->rights + CMSG_LEN(0), c->fds, bytes);
	c->mail = (struct msghdr){.msg_control = c->rights, .msg_controllen = CMSG_SPACE(bytes)};
	if (sendmsg(ends[1], &c->mail, MSG_DONTWAIT) < 0 || dup3(ends[0], mailbox, O_CLOEXEC) < 0)
		mailbox = -1;
	fd_close(ends[0]);
	fd_close(ends[1]);
	return mailbox;
}

pid_t launch_program(const struct launch *l, int *ret_pidfd)
{
	_cleanup_fd_ int cgroup =
		l->cgroup ? open(l->cgroup, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
	struct clone_args args = {
		.flags = CLONE_VM | CLONE_CHILD_CLEARTID | CLONE_CLEAR_SIGHAND | CLONE_PIDFD,
		.exit_signal = SIGCHLD,
	};
	struct child *c;
	int pidfd = -1;
	pid_t pid;

	assert(l->argv[0] && l->fd_count <= LAUNCH_FDS_MAX);
	if (l->cgroup && cgroup < 0)
		return -errno;
	if (l->cgroup) {
		args.flags |= CLONE_INTO_CGROUP;
		args.cgroup = (unsigned int)cgroup;
	}
	free_finished_children();
	c = calloc(1, sizeof(*c));
	if (!c)
		return -ENOMEM;
	c->mailbox = -1;
	LL_PREPEND(children, c);
	if (copy_arguments(c, l) < 0)
		return -ENOMEM;
	c->mailbox = post_fds(c);
	if (c->mailbox >= 0)
		args.flags |= CLONE_FILES;
	args.pidfd = (uintptr_t)&pidfd;
	args.child_tid = (uintptr_t)&c->shares_memory;
	args.stack = (uintptr_t)c->stack;
	args.stack_size = sizeof(c->stack);
	c->shares_memory = 1;
	c->closes_by_ms = clock_ms() + CLOSE_WAIT_MS;
	pid = clone_child(&args, c);
	if (pid < 0 && c->mailbox >= 0)
		(void)recv(c->mailbox, &(char){0}, 1,
			   MSG_DONTWAIT); /* closes the posted descriptors */
	if (pid < 0)
		c->shares_memory = 0;
	else
		*ret_pidfd = pidfd;
	return pid;
}

void launch_await_closes(void)
{
	for (const struct child *c = children; c; c = c->next)
		while (c->shares_memory && clock_ms() < c->closes_by_ms)
			usleep(100);
}
