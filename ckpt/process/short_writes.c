/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements short_writes.h. The job controls all that is read here, but nothing is written except
 * to its own memory and registers.
 */
#include "ckpt/process/short_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stddef.h>
#include <string.h>
#include <sys/mman.h>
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
#include "common/system/proc_maps.h"

#define RESTARTNOHAND 514 /* the kernel restarts the call, unless a handler runs */
#define RED_ZONE 128
#define PADDING_MIN 144 /* more than the code */
#define CODE_SIZE ((size_t)((uintptr_t)short_write_code_end - (uintptr_t)short_write_code))
#define CALL_END ((size_t)((uintptr_t)short_write_call_end - (uintptr_t)short_write_code))

extern const uint8_t short_write_code[], short_write_call_end[], short_write_code_end[];

/* A struct iovec of the job. */
struct piece {
	uint64_t address, size;
};

/* short_write_code.S takes this from the stack. */
struct frame {
	struct pollfd wait;
	uint64_t nr;
	struct piece piece;
	uint64_t next, end; /* the further pieces, in the program's own array */
	uint64_t written, rdi, rsi, rdx, r10, r8, r9, rip, rsp;
	struct msghdr message; /* with that piece */
};

static_assert(offsetof(struct frame, piece) == 16 && offsetof(struct frame, written) == 48 &&
		      offsetof(struct frame, rdx) == 72 && offsetof(struct frame, message) == 120,
	      "as in short_write_code.S");

static bool get_type(pid_t tid, uint64_t fd, struct statx *ret)
{
	return statx(AT_FDCWD, proc_path(tid, "fd/%d", (int)fd).s, AT_STATX_DONT_SYNC, STATX_TYPE,
		     ret) == 0;
}

static uint64_t flags_of(uint64_t nr, const uint64_t *args)
{
	if (nr == SYS_sendmsg)
		return args[2];
	return nr == SYS_sendto || nr == SYS_recvfrom ? args[3] : 0;
}

/* True for /dev/zero, /dev/full, /dev/random and /dev/urandom. */
static bool is_endless(pid_t tid, uint64_t fd)
{
	struct statx st;

	return get_type(tid, fd, &st) && S_ISCHR(st.stx_mode) && st.stx_rdev_major == MEM_MAJOR &&
	       (st.stx_rdev_minor == 5 || (st.stx_rdev_minor >= 7 && st.stx_rdev_minor <= 9));
}

bool short_write_is_possible(pid_t tid, uint64_t nr, const uint64_t *args)
{
	const uint64_t flags = flags_of(nr, args);
	const bool writes =
		nr == SYS_write || nr == SYS_writev || nr == SYS_sendto || nr == SYS_sendmsg;
	const bool awaits_all = nr == SYS_recvfrom &&
				(flags & (MSG_WAITALL | MSG_PEEK | MSG_ERRQUEUE)) == MSG_WAITALL;
	struct statx st;

	if (nr == SYS_read)
		return is_endless(tid, args[0]);
	if (!(writes || awaits_all) || flags & (MSG_DONTWAIT | MSG_OOB) ||
	    !get_type(tid, args[0], &st))
		return false;
	if (S_ISCHR(st.stx_mode))
		return st.stx_rdev_major == UNIX98_PTY_SLAVE_MAJOR ||
		       st.stx_rdev_major == TTYAUX_MAJOR;
	return S_ISSOCK(st.stx_mode) ||
	       (S_ISFIFO(st.stx_mode) && (nr == SYS_writev || args[2] > PIPE_BUF));
}

/* ------------------------------------------------------------------ the code */

static bool has_code_at(const struct shims *s, uint64_t address)
{
	uint8_t found[PADDING_MIN];

	return shims_peek(s, address, found, CODE_SIZE) == 0 &&
	       memcmp(found, short_write_code, CODE_SIZE) == 0;
}

/* Returns the address of the code, or 0 if glibc has not made the call, or has no room. */
static uint64_t place_in_glibc(struct shims *s, uint64_t caller)
{
	const uint8_t padding[PADDING_MIN] = {0};
	uint8_t found[sizeof(padding)];
	uint64_t place;

	if (shims_find(s) < 0 || caller <= s->glibc_code || caller > s->glibc_code_end ||
	    shims_peek(s, s->glibc_code_end - sizeof(found), found, sizeof(found)) < 0)
		return 0;
	place = s->glibc_code_end - CODE_SIZE;
	if (has_code_at(s, place))
		return place;
	if (memcmp(found, padding, sizeof(found)) != 0)
		return 0;
	return shims_poke(s, place, short_write_code, CODE_SIZE) == 0 ? place : 0;
}

struct page_search {
	const struct shims *process;
	uint64_t found;
};

static int match_page(void *arg, const struct proc_mapping *m)
{
	struct page_search *search = arg;

	if (m->executable && !m->writable && !*m->name && m->end - m->start == PAGE_SIZE &&
	    has_code_at(search->process, m->start))
		search->found = m->start;
	return search->found != 0;
}

/* Returns the address of the code, or 0 if the process needs a page for it. */
static uint64_t place_code(pid_t tid, uint64_t caller)
{
	_cleanup_fd_ int memory = open(proc_path(tid, "mem").s, O_RDWR | O_CLOEXEC);
	struct shims s = {.pid = tid, .memory = memory};
	struct page_search search = {&s, place_in_glibc(&s, caller)};

	if (!search.found)
		(void)proc_maps_each(tid, match_page, &search);
	return search.found;
}

/* A closed page on each side keeps the kernel from merging it with a shim or other code. */
int short_write_add_page(pid_t pid, pid_t tid)
{
	_cleanup_fd_ int memory = open(proc_path(tid, "mem").s, O_RDWR | O_CLOEXEC);
	const long flags = MAP_PRIVATE | MAP_ANONYMOUS, page = PAGE_SIZE;
	const struct shims s = {.pid = tid, .memory = memory};
	struct injection in;
	long area;

	if (memory < 0 || inject_begin(&in, pid, tid, PTRACE_O_EXITKILL) < 0)
		return 0;
	area = inject_call(&in, SYS_mmap, 0, 3 * page, PROT_NONE, flags);
	if (area > 0 && (inject_call(&in, SYS_mmap, area + page, page, PROT_READ | PROT_EXEC,
				     flags | MAP_FIXED) < 0 ||
			 shims_poke(&s, (uint64_t)(area + page), short_write_code, CODE_SIZE) < 0))
		(void)inject_call(&in, SYS_munmap, area, 3 * page, 0, 0);
	return inject_end(&in);
}

/* ------------------------------------------------------------------ the call */

/* Unlike /proc/PID/mem, these calls respect a guard page below the stack. */
static bool copy_memory(pid_t tid, void *data, size_t size, uint64_t address, bool stores)
{
	const struct iovec own = {data, size}, theirs = {(void *)(uintptr_t)address, size};

	return (stores ? process_vm_writev : process_vm_readv)(tid, &own, 1, &theirs, 1, 0) ==
	       (ssize_t)size;
}

/* Sets the pieces of @f to what the call has left undone. Returns false if that is nothing. */
static bool find_rest(pid_t tid, const struct user_regs_struct *r, struct frame *f)
{
	struct piece list[IOV_MAX] = {{r->rsi, r->rdx}};
	uint64_t array = 0, count = 1, done = r->rax;
	struct msghdr message;

	if (r->orig_rax == SYS_writev) {
		array = r->rsi;
		count = r->rdx;
	} else if (r->orig_rax == SYS_sendmsg) {
		if (!copy_memory(tid, &message, sizeof(message), r->rsi, false))
			return false;
		array = (uintptr_t)message.msg_iov;
		count = message.msg_iovlen;
	}
	if (count > IOV_MAX ||
	    (array && !copy_memory(tid, list, count * sizeof(*list), array, false)))
		return false;
	for (size_t i = 0; i < count; done -= list[i++].size) {
		if (done >= list[i].size)
			continue;
		f->piece = (struct piece){list[i].address + done, list[i].size - done};
		f->next = array + (i + 1) * sizeof(*list);
		f->end = array + count * sizeof(*list);
		return true;
	}
	return false;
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

	if (number_after(status, "\nSeccomp:", 10) == SECCOMP_MODE_STRICT ||
	    proc_read(getpid(), "status", &ours) < 0)
		return true;
	for (uint64_t i = number_after(ours, "\nSeccomp_filters:", 10); i < count; i++)
		if (!is_marked(tid, i))
			return true;
	return false;
}

/* True if the program has not asked for a short count. A datagram is as long as it is. */
static bool awaits_all(pid_t pid, const struct user_regs_struct *r)
{
	_cleanup_fd_ int copy = tasks_copy_fd(pid, (int)r->rdi);
	struct timeval limit = {0};
	int type = SOCK_STREAM;

	(void)getsockopt(copy, SOL_SOCKET, r->orig_rax == SYS_recvfrom ? SO_RCVTIMEO : SO_SNDTIMEO,
			 &limit, &(socklen_t){sizeof(limit)});
	(void)getsockopt(copy, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof(type)});
	return copy >= 0 && !(fcntl(copy, F_GETFL) & O_NONBLOCK) && type == SOCK_STREAM &&
	       !limit.tv_sec && !limit.tv_usec;
}

/* Sets the thread back to the start of the code, with the frame at @stack. */
static bool resume_in_poll(pid_t tid, struct user_regs_struct *r, struct frame *f, uint64_t stack)
{
	const uint64_t args[] = {r->rdi, r->rsi, r->rdx, r->r10};
	struct statx st;

	if (!get_type(tid, r->rdi, &st))
		return false;
	f->wait.events = f->nr == SYS_recvfrom || f->nr == SYS_read ? POLLIN | POLLHUP : POLLOUT;
	/* If its reader leaves, only a pipe sends SIGPIPE for a write that has made progress. */
	if (S_ISFIFO(st.stx_mode))
		f->wait.events |= POLLERR;
	if (S_ISSOCK(st.stx_mode) && f->nr != SYS_recvfrom)
		f->nr = SYS_sendto;
	if (!copy_memory(tid, f, sizeof(*f), stack, true))
		return false;
	r->r10 = (flags_of(r->orig_rax, args) & ~(uint64_t)MSG_FASTOPEN) |
		 (f->nr == SYS_sendto ? MSG_NOSIGNAL : 0);
	r->r8 = r->r9 = 0;
	r->orig_rax = SYS_poll;
	r->rdi = stack;
	r->rsi = 1;
	r->rdx = (uint64_t)-1;
	return true;
}

/* The program's own seccomp filter might kill it for any other call than the one that it made. */
static bool resume_in_call(pid_t tid, struct user_regs_struct *r, struct frame *f, uint64_t stack)
{
	const uint64_t piece = stack + offsetof(struct frame, piece);
	const bool has_array = f->nr == SYS_writev;

	f->message = (struct msghdr){.msg_iov = (void *)(uintptr_t)piece, .msg_iovlen = 1};
	if (!copy_memory(tid, f, sizeof(*f), stack, true))
		return false;
	if (f->nr == SYS_sendmsg) {
		r->rsi = stack + offsetof(struct frame, message);
		return true;
	}
	r->rsi = has_array ? piece : f->piece.address;
	r->rdx = has_array ? 1 : f->piece.size;
	return true;
}

int short_write_continue(pid_t tid, struct user_regs_struct *r)
{
	const uint64_t args[] = {r->rdi, r->rsi, r->rdx, r->r10};
	struct frame f = {.wait.fd = (int)r->rdi,
			  .nr = r->orig_rax,
			  .rdi = r->rdi,
			  .rsi = r->rsi,
			  .rdx = r->rdx,
			  .r10 = r->r10,
			  .r8 = r->r8,
			  .r9 = r->r9,
			  .rip = r->rip,
			  .rsp = r->rsp};
	uint64_t place, stack = r->rsp - RED_ZONE - sizeof(f);
	_cleanup_free_ char *status = NULL;
	bool is_filtered;

	/* A thread that is set back to repeat its call has that call's number in %rax. */
	if (r->rip != r->rcx || (int64_t)r->rax <= 0 ||
	    !short_write_is_possible(tid, r->orig_rax, args) || !find_rest(tid, r, &f) ||
	    proc_read(tid, "status", &status) < 0 ||
	    !awaits_all((pid_t)number_after(status, "\nTgid:", 10), r))
		return 0;
	place = place_code(tid, r->rip);
	if (!place)
		return SHORT_WRITE_LACKS_PAGE;
	/* A long write can meet many freezes, and keeps its one frame. */
	if (r->rip == place + CALL_END) {
		const struct piece rest = f.piece;

		stack = r->rsp;
		if (!copy_memory(tid, &f, sizeof(f), stack, false))
			return 0;
		f.piece = rest;
		f.wait.revents = 0;
	}
	f.written += r->rax;
	is_filtered = has_own_filter(tid, status);
	if (!(is_filtered ? resume_in_call : resume_in_poll)(tid, r, &f, stack))
		return 0;
	r->rax = (uint64_t)-RESTARTNOHAND;
	r->rsp = stack;
	r->rip = r->rcx = place + (is_filtered ? CALL_END : SYSCALL_INSN_LEN);
	return 1;
}
