/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements short_writes.h. The job controls all that is read here, but nothing is written except
 * to its own memory and registers.
 */
#include "ckpt/process/short_writes.h"

#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
#include <linux/major.h>

#include "ckpt/process/shims.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/tether_mark.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"

#define RESTARTNOHAND 514 /* the kernel restarts the call, unless a handler runs */
#define RED_ZONE 128
#define PADDING_MIN 48
#define WRITE_END 29 /* behind the second call in the code */

/*
 * Any handler ends a write that has made progress, but SA_RESTART restarts one that has not. So the
 * code first waits in poll(). If that finds nothing or more than was asked for, or after an error,
 * it returns the count so far.
 */
static const uint8_t code[] = {
	0x0f, 0x05,             /* syscall */
	0x59, 0x58,             /* pop %rcx, %rax */
	0x5f, 0x5e, 0x5a,       /* pop %rdi, %rsi, %rdx */
	0x48, 0xc1, 0xe9, 0x20, /* shr $32, %rcx */
	0x41, 0x89, 0xcb,       /* mov %ecx, %r11d */
	0x41, 0xc1, 0xeb, 0x10, /* shr $16, %r11d */
	0x41, 0xff, 0xcb,       /* dec %r11d */
	0x66, 0x41, 0x39, 0xcb, /* cmp %cx, %r11w: revents - 1 with events */
	0x73, 0x07,             /* jae 1f */
	0x0f, 0x05,             /* syscall */
	0x48, 0x85, 0xc0,       /* test %rax, %rax */
	0x79, 0x02,             /* jns 2f */
	0x31, 0xc0,             /* 1: xor %eax, %eax */
	0x59,                   /* 2: pop %rcx */
	0x48, 0x01, 0xc8,       /* add %rcx, %rax */
	0x5e, 0x5a, 0x59, 0x5c, /* pop %rsi, %rdx, %rcx, %rsp */
	0x3e, 0xff, 0xe1,       /* notrack jmp *%rcx */
};

/* That code takes this from the stack. */
struct frame {
	struct pollfd wait;
	uint64_t nr, fd, rest, rest_size;
	uint64_t written, rsi, rdx, rip, rsp;
};

static bool get_type(pid_t tid, uint64_t fd, struct statx *ret)
{
	return statx(AT_FDCWD, proc_path(tid, "fd/%d", (int)fd).s, AT_STATX_DONT_SYNC, STATX_TYPE,
		     ret) == 0;
}

bool short_write_is_possible(pid_t tid, uint64_t nr, uint64_t fd, uint64_t size)
{
	struct statx st;

	if ((nr != SYS_write && nr != SYS_sendto) || !get_type(tid, fd, &st))
		return false;
	if (S_ISCHR(st.stx_mode))
		return st.stx_rdev_major == UNIX98_PTY_SLAVE_MAJOR ||
		       st.stx_rdev_major == TTYAUX_MAJOR;
	return S_ISSOCK(st.stx_mode) || (S_ISFIFO(st.stx_mode) && size > PIPE_BUF);
}

/* Returns the address of the code, or 0 if glibc has not made the call, or has no room. */
static uint64_t place_code(pid_t tid, uint64_t caller)
{
	_cleanup_fd_ int memory = open(proc_path(tid, "mem").s, O_RDWR | O_CLOEXEC);
	struct shims s = {.pid = tid, .memory = memory};
	const uint8_t padding[PADDING_MIN] = {0};
	uint8_t found[sizeof(padding)];
	uint64_t place;

	if (shims_find(&s) < 0 || caller <= s.glibc_code || caller > s.glibc_code_end ||
	    shims_peek(&s, s.glibc_code_end - sizeof(found), found, sizeof(found)) < 0)
		return 0;
	place = s.glibc_code_end - sizeof(code);
	if (memcmp(found + sizeof(found) - sizeof(code), code, sizeof(code)) == 0)
		return place;
	if (memcmp(found, padding, sizeof(found)) != 0)
		return 0;
	return shims_poke(&s, place, code, sizeof(code)) == 0 ? place : 0;
}

/* Unlike /proc/PID/mem, these calls respect a guard page below the stack. */
static bool copy_frame(pid_t tid, struct frame *f, uint64_t address, bool stores)
{
	const struct iovec own = {f, sizeof(*f)}, theirs = {(void *)(uintptr_t)address, sizeof(*f)};

	return (stores ? process_vm_writev : process_vm_readv)(tid, &own, 1, &theirs, 1, 0) ==
	       sizeof(*f);
}

static bool is_marked(pid_t tid, uintptr_t index)
{
	static const struct sock_filter marks[] = {TETHER_MARK, JOB_FILTER_MARK, TETHER_STAND_IN};
	struct sock_filter program[TETHER_LENGTH_MAX];
	const long length = ptrace(PTRACE_SECCOMP_GET_FILTER, tid, index, NULL);

	if (length <= 0 || length > TETHER_LENGTH_MAX ||
	    ptrace(PTRACE_SECCOMP_GET_FILTER, tid, index, program) != length)
		return false;
	for (size_t i = 0; i < ARRAY_SIZE(marks); i++)
		if (memcmp(program, &marks[i], sizeof(*marks)) == 0)
			return true;
	return false;
}

/* A thread has inherited the filters of this process. Those that MOSIX has added are marked. */
static bool has_own_filter(pid_t tid, const char *status)
{
	_cleanup_free_ char *ours = NULL;
	const uint64_t count = number_after(status, "\nSeccomp_filters:", 10);

	if (proc_read(getpid(), "status", &ours) < 0)
		return true;
	for (uint64_t i = number_after(ours, "\nSeccomp_filters:", 10); i < count; i++)
		if (!is_marked(tid, i))
			return true;
	return false;
}

/* False if the program expects a short count, or if its seccomp filter might kill it for poll(). */
static bool may_wait(pid_t tid, const struct user_regs_struct *r)
{
	_cleanup_free_ char *status = NULL;
	_cleanup_fd_ int copy = -1;
	struct timeval limit = {0};
	socklen_t len = sizeof(limit);

	if ((r->orig_rax == SYS_sendto && r->r10 & MSG_DONTWAIT) ||
	    proc_read(tid, "status", &status) < 0 || has_own_filter(tid, status))
		return false;
	copy = tasks_copy_fd((pid_t)number_after(status, "\nTgid:", 10), (int)r->rdi);
	(void)getsockopt(copy, SOL_SOCKET, SO_SNDTIMEO, &limit, &len);
	return copy >= 0 && !(fcntl(copy, F_GETFL) & O_NONBLOCK) && !limit.tv_sec && !limit.tv_usec;
}

bool short_write_continue(pid_t tid, struct user_regs_struct *r)
{
	struct frame f = {.rsi = r->rsi, .rdx = r->rdx, .rip = r->rip, .rsp = r->rsp};
	uint64_t place, stack = r->rsp - RED_ZONE - sizeof(f);
	struct statx st;

	/* A thread that is set back to repeat its call has that call's number in %rax. */
	if (r->rip != r->rcx || (int64_t)r->rax <= 0 || r->rax >= r->rdx ||
	    !short_write_is_possible(tid, r->orig_rax, r->rdi, r->rdx) || !may_wait(tid, r))
		return false;
	place = place_code(tid, r->rip);
	if (!place)
		return false;
	/* A long write can meet many freezes, and keeps its one frame. */
	if (r->rip == place + WRITE_END) {
		stack = r->rsp - offsetof(struct frame, written);
		if (!copy_frame(tid, &f, stack, false))
			return false;
	}
	f.wait = (struct pollfd){.fd = (int)r->rdi, .events = POLLOUT};
	/* If its reader leaves, only a pipe sends SIGPIPE for a write that has made progress. */
	if (get_type(tid, r->rdi, &st) && S_ISFIFO(st.stx_mode))
		f.wait.events |= POLLERR;
	f.nr = r->orig_rax;
	f.fd = r->rdi;
	f.rest = r->rsi + r->rax;
	f.rest_size = r->rdx - r->rax;
	f.written += r->rax;
	if (!copy_frame(tid, &f, stack, true))
		return false;
	r->orig_rax = SYS_poll;
	r->rax = (uint64_t)-RESTARTNOHAND;
	r->rdi = r->rsp = stack;
	r->rsi = 1;
	r->rdx = (uint64_t)-1;
	r->rip = r->rcx = place + SYSCALL_INSN_LEN;
	return true;
}
