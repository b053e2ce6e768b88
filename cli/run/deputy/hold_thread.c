/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the threads of hold_thread.h behind the back of the C library. */
#include "cli/run/deputy/hold_thread.h"

#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "job/watcher/deputy_call.h"

/* With CLONE_UNTRACED, "strace -f" and gdb leave the thread to mosixd. */
#define FLAGS (CLONE_VM | CLONE_FS | CLONE_FILES | CLONE_SIGHAND | CLONE_THREAD | CLONE_UNTRACED)

/* The thread has neither a stack nor an errno of its own, so it uses only registers. */
static long clone_waiter(void)
{
	static const uint64_t awaited = UINT64_C(1) << (DEPUTY_END_THREAD_SIGNAL - 1);
	long result = SYS_clone;

	__asm__ volatile("syscall\n"
			 "test %%rax, %%rax\n"
			 "jnz 2f\n"
			 "mov %%rbx, %%rdi\n"
			 "mov $8, %%r10d\n"
			 "1: mov %[wait], %%eax\n"
			 "syscall\n"
			 "cmp %[signal], %%eax\n"
			 "jne 1b\n"
			 "xor %%edi, %%edi\n"
			 "mov %[exit], %%eax\n"
			 "syscall\n"
			 "2:"
			 : "+a"(result)
			 : "D"((long)FLAGS), "S"(0L), "d"(0L),
			   "b"(&awaited), [wait] "i"(SYS_rt_sigtimedwait),
			   [signal] "i"(DEPUTY_END_THREAD_SIGNAL), [exit] "i"(SYS_exit)
			 : "rcx", "r11", "cc", "memory");
	return result;
}

static uint32_t replace(uint32_t last)
{
	long tid;

	if (last)
		(void)tgkill(getpid(), (pid_t)last, DEPUTY_END_THREAD_SIGNAL);
	tid = clone_waiter();
	return tid > 0 ? (uint32_t)tid : 0;
}

struct hold_threads hold_threads_start(void)
{
	static struct hold_threads last;
	const uint64_t all = UINT64_MAX;
	uint64_t before;

	if (syscall(SYS_rt_sigprocmask, SIG_SETMASK, &all, &before, sizeof(all)) < 0)
		return (struct hold_threads){};
	last.hold = replace(last.hold);
	last.brake = replace(last.brake);
	(void)syscall(SYS_rt_sigprocmask, SIG_SETMASK, &before, NULL, sizeof(before));
	return last;
}
