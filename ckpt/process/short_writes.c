/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements short_writes.h. The job controls all that is read here, but nothing is written except
 * to its own memory and registers.
 */
#include "ckpt/process/short_writes.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <linux/major.h>

#include "ckpt/process/shims.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/proc.h"

#define RESTARTSYS 512 /* the kernel restarts the call, unless a handler lacks SA_RESTART */
#define RED_ZONE 128

/* An error of the second part makes the call return the first, as Linux does. */
static const uint8_t code[] = {
	0x0f, 0x05,             /* syscall */
	0x59,                   /* pop %rcx */
	0x48, 0x85, 0xc0,       /* test %rax, %rax */
	0x79, 0x02,             /* jns 1f */
	0x31, 0xc0,             /* xor %eax, %eax */
	0x48, 0x01, 0xc8,       /* 1: add %rcx, %rax */
	0x5e, 0x5a, 0x59, 0x5c, /* pop %rsi, %rdx, %rcx, %rsp */
	0x3e, 0xff, 0xe1,       /* notrack jmp *%rcx */
};

/* That code takes this from the stack. */
struct frame {
	uint64_t written, rsi, rdx, rip, rsp;
};

bool short_write_is_possible(pid_t tid, uint64_t nr, uint64_t fd, uint64_t size)
{
	struct statx st;

	if ((nr != SYS_write && nr != SYS_sendto) ||
	    statx(AT_FDCWD, proc_path(tid, "fd/%d", (int)fd).s, AT_STATX_DONT_SYNC, STATX_TYPE,
		  &st) < 0)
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
	const uint8_t padding[2 * sizeof(code)] = {0};
	uint8_t found[sizeof(padding)];
	uint64_t place;

	if (shims_find(&s) < 0 || caller <= s.glibc_code || caller > s.glibc_code_end ||
	    shims_peek(&s, s.glibc_code_end - sizeof(found), found, sizeof(found)) < 0)
		return 0;
	place = s.glibc_code_end - sizeof(code);
	if (memcmp(found + sizeof(code), code, sizeof(code)) == 0)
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

bool short_write_continue(pid_t tid, struct user_regs_struct *r)
{
	struct frame f = {0, r->rsi, r->rdx, r->rip, r->rsp};
	uint64_t place, stack = r->rsp - RED_ZONE - sizeof(f);

	/* A thread that is set back to repeat its call has no count in %rax, but the call's number.
	 */
	if (r->rip != r->rcx || (int64_t)r->rax <= 0 || r->rax >= r->rdx ||
	    !short_write_is_possible(tid, r->orig_rax, r->rdi, r->rdx))
		return false;
	place = place_code(tid, r->rip);
	if (!place)
		return false;
	/* A long write can meet many freezes, and keeps its one frame. */
	if (r->rip == place + SYSCALL_INSN_LEN) {
		stack = r->rsp;
		if (!copy_frame(tid, &f, stack, false))
			return false;
	}
	f.written += r->rax;
	if (!copy_frame(tid, &f, stack, true))
		return false;
	r->rsi += r->rax;
	r->rdx -= r->rax;
	r->rsp = stack;
	r->rip = r->rcx = place + SYSCALL_INSN_LEN;
	r->rax = (uint64_t)-RESTARTSYS;
	return true;
}
