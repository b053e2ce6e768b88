/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns a call that starts again into another; see traced_call.h. The thread's registers are wrong
 * only while it is in the kernel, where neither a signal nor a freeze can reach it.
 */
#include "job/guest/tether/traced_call.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/seccomp.h>

#include "ckpt/process/tasks.h"
#include "ckpt/process/tether_mark.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/number.h"
#include "common/system/proc.h"

#define STOP_SECONDS 3 /* a thread may be frozen before it stops */
#define RED_ZONE 128
#define INTERRUPT_STOP (SIGTRAP | PTRACE_EVENT_STOP << 8)

bool traced_call_end_wait(const struct traced_call *c, int result, uint32_t flags)
{
	struct seccomp_notif_resp r = {
		.id = c->id, .val = MAX(result, 0), .error = MIN(result, 0), .flags = flags};

	return ioctl(c->listener, SECCOMP_IOCTL_NOTIF_SEND, &r) == 0;
}

bool traced_call_is_waiting(const struct traced_call *c)
{
	return ioctl(c->listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &c->id) == 0;
}

/* The first signal or stop turns the thread's sleep ('S') into one that only a kill ends ('D'). */
static bool waits_in_state(const struct traced_call *c, char state)
{
	struct proc_stat st;

	return traced_call_is_waiting(c) && proc_stat(c->shims.pid, &st) == 0 && st.state == state;
}

bool traced_call_is_undisturbed(const struct traced_call *c)
{
	return waits_in_state(c, 'S');
}

void traced_call_restart(const struct traced_call *c)
{
	if (waits_in_state(c, 'D'))
		(void)traced_call_end_wait(c, -TETHER_RESTART, 0);
}

/* Lets the thread go after thread_wait_within() has returned @stop, with the signal if that is one.
 */
static void release(struct traced_call *c, int stop)
{
	const int signal = stop > 0 && stop < NSIG ? stop : 0;

	c->is_spent |= stop < 0 || thread_detach(c->shims.pid, signal) < 0;
}

void traced_call_release(struct traced_call *c)
{
	release(c, 0);
}

/* Returns 0 if it has none, or a negative errno. */
static pid_t find_tracer(const struct traced_call *c)
{
	_cleanup_free_ char *status = NULL;
	const int r = proc_read(c->shims.pid, "status", &status);

	return r < 0 ? r : (pid_t)number_after(status, "\nTracerPid:", 10);
}

bool traced_call_has_inner_tracer(const struct traced_call *c)
{
	const pid_t tracer = find_tracer(c);
	const ino_t namespace = tracer > 0 ? tasks_namespace(tracer, "pid") : 0;

	return namespace && namespace != tasks_namespace(getpid(), "pid");
}

/* The guest and its helpers trace a thread only for a moment. */
static bool is_traced_briefly(struct traced_call *c, pid_t init)
{
	_cleanup_free_ char *name = NULL;
	const pid_t tracer = find_tracer(c);

	if (tracer < 0)
		return true;
	if (!tracer) { /* it has just left, unless this node forbids all tracing */
		c->is_spent = thread_seize(c->shims.pid, 0) == 0;
		return c->is_spent;
	}
	return proc_read(tracer, "comm", &name) < 0 ||
	       (strncmp(name, "mosix-", strlen("mosix-")) == 0 &&
		tasks_namespace(tracer, "pid") != tasks_namespace(init, "pid"));
}

int traced_call_stop(struct traced_call *c, pid_t init)
{
	const pid_t tid = c->shims.pid;
	bool is_in_call;
	int stop;

	if (thread_seize(tid, PTRACE_O_TRACESYSGOOD) < 0)
		return is_traced_briefly(c, init) ? -EAGAIN : -EPERM;
	is_in_call = thread_ask_to_stop(tid) == 0 && traced_call_end_wait(c, -TETHER_RESTART, 0);
	/* Otherwise it may wait in its next call, which only the guest could end. */
	stop = is_in_call ? thread_wait_within(tid, STOP_SECONDS) : -ESRCH;
	if (stop == INTERRUPT_STOP && thread_get_regs(tid, &c->regs) == 0)
		return 0;
	release(c, stop);
	return -EAGAIN;
}

/* Lets the thread start its call again, and stops it at the entry. Otherwise releases it. */
static bool enter_call(struct traced_call *c, struct user_regs_struct *ret)
{
	const pid_t tid = c->shims.pid;
	const int stop =
		thread_resume_to_call(tid) < 0 ? -ESRCH : thread_wait_within(tid, STOP_SECONDS);

	if (stop == CALL_STOP && thread_get_regs(tid, ret) == 0 && ret->rip == c->regs.rip &&
	    ret->orig_rax == c->regs.orig_rax)
		return true;
	release(c, stop);
	return false;
}

/*
 * Makes @regs return to code that repeats the held call with its own registers. The code lies in
 * the padding at the end of the vDSO, behind a `syscall` by which the kernel can restart the other
 * call.
 */
static bool add_way_back(const struct traced_call *c, struct user_regs_struct *regs)
{
	/* syscall; pop %rdi, %rsi, %rdx, %r10, %r8, %r9, %rax, %rcx, %rsp; notrack jmp *%rcx */
	static const char code[] =
		"\x0f\x05\x5f\x5e\x5a\x41\x5a\x41\x58\x41\x59\x58\x59\x5c\x3e\xff\xe1";
	const struct user_regs_struct *r = &c->regs;
	const uint64_t saved[] = {r->rdi, r->rsi, r->rdx,      r->r10,
				  r->r8,  r->r9,  r->orig_rax, r->rip - SYSCALL_INSN_LEN,
				  r->rsp};
	const uint64_t place = c->shims.vdso + c->shims.vdso_size - sizeof(code);
	const uint64_t stack = r->rsp - RED_ZONE - sizeof(saved);
	char found[sizeof(code)];
	const char padding[sizeof(code)] = {0};

	if (!c->shims.vdso || shims_peek(&c->shims, place, found, sizeof(found)) < 0 ||
	    (memcmp(found, padding, sizeof(found)) != 0 &&
	     memcmp(found, code, sizeof(found)) != 0) ||
	    shims_poke(&c->shims, place, code, sizeof(code)) < 0 ||
	    shims_poke(&c->shims, stack, saved, sizeof(saved)) < 0)
		return false;
	regs->rip = place + SYSCALL_INSN_LEN;
	regs->rsp = stack;
	return true;
}

/* The thread takes the way back only if we are killed. */
long traced_call_mmap(struct traced_call *c, uint64_t address, size_t size, int protection)
{
	long options = PTRACE_O_TRACESYSGOOD;
	const pid_t tid = c->shims.pid;
	struct user_regs_struct regs, again = c->regs;

	if (!enter_call(c, &regs))
		return -EAGAIN;
	regs.orig_rax = SYS_mmap;
	regs.rdi = address;
	regs.rsi = size;
	regs.rdx = (unsigned int)protection;
	regs.r10 = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
	regs.r8 = (unsigned long long)-1;
	regs.r9 = 0;
	again.rax = again.orig_rax;
	again.orig_rax = (unsigned long long)-1;
	again.rip -= SYSCALL_INSN_LEN;
	if (!add_way_back(c, &regs))
		options |= PTRACE_O_EXITKILL;
	if (thread_set_options(tid, options | PTRACE_O_SUSPEND_SECCOMP) < 0)
		(void)thread_set_options(tid, options);
	if (thread_set_regs(tid, &regs) < 0 || FAIL_POINT("tether/before-mmap") < 0 ||
	    thread_resume_to_call(tid) < 0 || thread_wait(tid) < 0 ||
	    FAIL_POINT("tether/after-mmap") < 0 || thread_get_regs(tid, &regs) < 0 ||
	    thread_set_regs(tid, &again) < 0) {
		release(c, -ESRCH); /* it has been killed */
		return -EAGAIN;
	}
	(void)thread_set_options(tid, 0);
	return (long)regs.rax == -EAGAIN ? -ENOMEM : (long)regs.rax;
}

void traced_call_execve(struct traced_call *c, uint64_t path, uint64_t argv, uint64_t envp)
{
	struct user_regs_struct regs;

	if (!enter_call(c, &regs))
		return;
	regs.orig_rax = SYS_execve;
	regs.rdi = FAIL_POINT("tether/execve") < 0 ? 0 : path;
	regs.rsi = argv;
	regs.rdx = envp;
	if (add_way_back(c, &regs))
		(void)thread_set_regs(c->shims.pid, &regs);
	release(c, 0);
}
