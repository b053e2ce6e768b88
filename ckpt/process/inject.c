/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Injects system calls into a traced thread (see inject.h). Single-stepping ensures that the thread
 * stops right after the `syscall` instruction, whatever other stops come first.
 */
#include "ckpt/process/inject.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <unistd.h>
#include <linux/rseq.h>

#include "ckpt/process/tasks.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "common/system/proc_maps.h"

#define RED_ZONE 128
#define VDSO_MAX 65536
#define STEPS_MAX 1000
#define SYSCALL "\x0f\x05"
#define INT_80 "\xcd\x80"
#define CS_32BIT 0x23
#define CS_64BIT 0x33
#define I386_RT_SIGACTION 174
#define EVENT_STOP (PTRACE_EVENT_STOP << 8)
#define ENTRY_TRIES 10
#define ENTRY_NAP_MAX_USEC 150000 /* the naps add up to three times as much */
#define FAULTS                                                                                 \
	(SIGNAL_BIT(SIGSEGV) | SIGNAL_BIT(SIGBUS) | SIGNAL_BIT(SIGILL) | SIGNAL_BIT(SIGTRAP) | \
	 SIGNAL_BIT(SIGFPE) | SIGNAL_BIT(SIGSYS))

static int match_vdso(void *ret, const struct proc_mapping *m)
{
	*(struct proc_mapping *)ret = *m;
	return strcmp(m->name, "[vdso]") == 0;
}

/* Most calls concern the same process as the last one, or a fork of it. */
static bool find_vdso(pid_t pid, struct proc_mapping *ret)
{
	static uint64_t last_start;

	ret->start = last_start;
	ret->end = proc_maps_end_of(pid, last_start, "[vdso]");
	if (!ret->end && proc_maps_each(pid, match_vdso, ret) != 1)
		return false;
	last_start = ret->start;
	return true;
}

/* The last number in /proc/PID/syscall is the instruction pointer. */
bool inject_is_in_vdso_margin(pid_t pid)
{
	_cleanup_free_ char *text = NULL;
	const int r = tasks_read_last_call(AT_FDCWD, proc_path(pid, ".").s, &text);
	struct proc_mapping vdso;
	uint64_t at;

	if (r < 0 || !strchr(text, ' '))
		return r != -ENOENT && r != -ESRCH;
	at = number_after(strrchr(text, ' '), " 0x", 16);
	return find_vdso(pid, &vdso) && at >= vdso.start && at < vdso.end &&
	       (at - vdso.start < VDSO_MARGIN || vdso.end - at <= VDSO_MARGIN);
}

static bool ignores_trap(pid_t pid)
{
	_cleanup_free_ char *status = NULL;

	return proc_read(pid, "status", &status) >= 0 &&
	       number_after(status, "\nSigIgn:", 16) >> (SIGTRAP - 1) & 1;
}

struct call_site inject_find_site(pid_t pid)
{
	uint8_t code[VDSO_MAX];
	struct call_site site = {0};
	struct proc_mapping vdso;
	const uint8_t *p;

	if (!find_vdso(pid, &vdso) || vdso.end - vdso.start > sizeof(code))
		return site;

	struct iovec own = {code, vdso.end - vdso.start};
	struct iovec theirs = {(void *)(uintptr_t)vdso.start, own.iov_len};

	if (process_vm_readv(pid, &own, 1, &theirs, 1, 0) != (ssize_t)own.iov_len)
		return site;
	site.is_32bit = code[EI_CLASS] == ELFCLASS32;
	p = memmem(code, own.iov_len, site.is_32bit ? INT_80 : SYSCALL, SYSCALL_INSN_LEN);
	site.address = p ? vdso.start + (uint64_t)(p - code) : 0;
	site.ignores_trap = ignores_trap(pid);
	return site;
}

/* Unlike PTRACE_GETREGSET, this request has one layout for 32-bit and 64-bit threads. */
static int get_any_regs(pid_t tid, struct user_regs_struct *r)
{
	return ptrace(PTRACE_GETREGS, tid, NULL, r) < 0 ? -errno : 0;
}

int thread_get_regs(pid_t tid, struct user_regs_struct *r)
{
	const int e = get_any_regs(tid, r);

	return e < 0 || r->cs == CS_64BIT ? e : -ENOTSUP;
}

int thread_set_regs(pid_t tid, const struct user_regs_struct *r)
{
	return ptrace(PTRACE_SETREGS, tid, NULL, r) < 0 ? -errno : 0;
}

static int set_signal_mask(pid_t tid, uint64_t mask)
{
	return ptrace(PTRACE_SETSIGMASK, tid, sizeof(mask), &mask) < 0 ? -errno : 0;
}

/*
 * Saves the thread's current restartable sequence (rseq(2)). The injection clears it, because the
 * job could otherwise have its handler run in place of our call.
 */
static void save_rseq(struct injection *in)
{
	struct __ptrace_rseq_configuration c = {0};

	if (ptrace(PTRACE_GET_RSEQ_CONFIGURATION, in->tid, sizeof(c), &c) < (long)sizeof(c) ||
	    !c.rseq_abi_pointer)
		return;
	in->rseq_cs_address = c.rseq_abi_pointer + offsetof(struct rseq, rseq_cs);
	errno = 0;
	in->saved_rseq_cs = (uint64_t)ptrace(PTRACE_PEEKDATA, in->tid, in->rseq_cs_address, NULL);
	if (errno)
		in->rseq_cs_address = 0;
}

bool thread_dispatches_calls(pid_t tid)
{
	uint64_t config[4] = {0}; /* struct ptrace_sud_config, which begins with the mode */

	(void)ptrace(PTRACE_GET_SYSCALL_USER_DISPATCH_CONFIG, tid, sizeof(config), config);
	return config[0] != 0;
}

/* Like thread_wait(), but returns EVENT_STOP alone for each stop or continuation of the process. */
static int await_stop(struct injection *in)
{
	const int stop = thread_wait(in->tid);

	if (stop == SIGSTOP)
		return thread_interrupt(in->tid, SIGSTOP) < 0 ? -ESRCH : EVENT_STOP;
	(void)outside_trap_hold(in->tid, stop, &in->held_trap);
	return stop >> 8 == PTRACE_EVENT_STOP ? EVENT_STOP : stop;
}

/* Runs the thread to its next stop. Interrupts it if changed code keeps it from making a call. */
static int run_to_call(struct injection *in)
{
	siginfo_t si = {0};

	if (ptrace(PTRACE_SYSCALL, in->tid, NULL, NULL) < 0)
		return -errno;
	for (useconds_t nap = 16; !si.si_pid && nap < ENTRY_NAP_MAX_USEC; nap += nap / 2) {
		usleep(nap);
		if (waitid(P_PID, (id_t)in->tid, &si, WSTOPPED | WNOHANG | WNOWAIT | __WALL) < 0)
			break;
	}
	if (!si.si_pid)
		(void)ptrace(PTRACE_INTERRUPT, in->tid, NULL, NULL);
	return await_stop(in);
}

/* True if the kernel has raised a signal for the thread's last instruction, and it is pending. */
static bool has_pending_fault(pid_t tid)
{
	struct __ptrace_peeksiginfo_args at = {.nr = 1};
	uint64_t blocked;
	siginfo_t si;

	for (; ptrace(PTRACE_PEEKSIGINFO, tid, &at, &si) == 1; at.off++)
		if (si.si_code > 0 && SIGNAL_BIT(si.si_signo) & FAULTS &&
		    ptrace(PTRACE_GETSIGMASK, tid, sizeof(blocked), &blocked) == 0 &&
		    !(SIGNAL_BIT(si.si_signo) & blocked))
			return true;
	return false;
}

/* The kernel delivers such a signal first. The thread stops again before its handler runs. */
static int deliver_faults(struct injection *in)
{
	for (int i = 0; i < ENTRY_TRIES; i++) {
		int r;

		if (!has_pending_fault(in->tid))
			return 0;
		r = run_to_call(in);
		if (r > 0 && r < NSIG)
			r = thread_interrupt(in->tid, r);
		if (r < 0)
			return r;
	}
	return -ETIMEDOUT;
}

int inject_begin_at(struct injection *in, struct call_site site, pid_t tid, unsigned long options)
{
	struct user_regs_struct regs;
	int r;

	static_assert(sizeof(regs) == sizeof(in->saved_regs), "all registers");
	*in = (struct injection){.tid = tid, .site = site};
	if (!site.address || thread_dispatches_calls(tid))
		return -ENOTSUP;
	/* The job's seccomp filter must not apply to the injected calls. */
	options |= PTRACE_O_SUSPEND_SECCOMP | PTRACE_O_TRACESYSGOOD;
	r = ptrace(PTRACE_SETOPTIONS, tid, NULL, options) < 0 ? -errno : deliver_faults(in);
	if (r == 0)
		r = get_any_regs(tid, &regs);
	if (r < 0)
		return r;
	memcpy(in->saved_regs, &regs, sizeof(regs));
	in->stack_pointer = regs.rsp;
	save_rseq(in);
	if (ptrace(PTRACE_GETSIGMASK, tid, sizeof(in->saved_sigmask), &in->saved_sigmask) < 0)
		return -errno;
	/*
	 * Block all signals except SIGTRAP, which ends each step: if that is blocked, the kernel
	 * resets the process's handler for it.
	 */
	return set_signal_mask(tid, ~SIGNAL_BIT(SIGTRAP));
}

int inject_begin_64(struct injection *in, struct call_site site, pid_t tid, unsigned long options)
{
	struct user_regs_struct regs;
	const int r = site.is_32bit ? -ENOTSUP : thread_get_regs(tid, &regs);

	return r < 0 ? r : inject_begin_at(in, site, tid, options);
}

int inject_begin(struct injection *in, pid_t pid, pid_t tid, unsigned long options)
{
	return inject_begin_64(in, inject_find_site(pid), tid, options);
}

/*
 * Runs the thread for the instruction at @from, unless it stops first, and gets its registers. An
 * EVENT_STOP after the instruction leaves the step's trap pending, which would kill the job.
 */
static int single_step(struct injection *in, uint64_t from, struct user_regs_struct *ret)
{
	int stop, r;

	do {
		if (ptrace(PTRACE_SINGLESTEP, in->tid, NULL, NULL) < 0)
			return -errno;
		FAIL_POINT("ckpt/injected");
		stop = await_stop(in);
		r = stop < 0 ? stop : get_any_regs(in->tid, ret);
	} while (r == 0 && stop == EVENT_STOP && ret->rip != from);
	return r;
}

static struct user_regs_struct call_registers(const struct injection *in, long nr, const long *args)
{
	struct user_regs_struct r;

	memcpy(&r, in->saved_regs, sizeof(r));
	r.cs = in->site.is_32bit ? CS_32BIT : CS_64BIT;
	r.rip = in->site.address;
	r.rax = (unsigned long long)nr;
	r.orig_rax = (unsigned long long)-1; /* so that the kernel restarts no call */
	r.rdi = r.r8 = r.r9 = 0;
	*(in->site.is_32bit ? &r.rbx : &r.rdi) = (unsigned long long)args[0];
	*(in->site.is_32bit ? &r.rcx : &r.rsi) = (unsigned long long)args[1];
	r.rdx = (unsigned long long)args[2];
	*(in->site.is_32bit ? &r.rsi : &r.r10) = (unsigned long long)args[3];
	return r;
}

/*
 * A process outside the job can write to the thread's memory, and so choose the instruction of one
 * step. So each step starts with our registers, and the first that leads elsewhere is the last.
 */
long inject_call(struct injection *in, long nr, long a, long b, long c, long d)
{
	const struct user_regs_struct call = call_registers(in, nr, (const long[]){a, b, c, d});
	struct user_regs_struct r = {0};
	int e = 0;

	if (in->rseq_cs_address && in->saved_rseq_cs)
		(void)ptrace(PTRACE_POKEDATA, in->tid, in->rseq_cs_address, 0L);
	for (int i = 0; e == 0 && i < STEPS_MAX; i++) {
		e = thread_set_regs(in->tid, &call);
		if (e == 0)
			e = single_step(in, call.rip, &r);
		if (e < 0 || r.rip == call.rip)
			continue;
		if (r.rip != call.rip + SYSCALL_INSN_LEN || (long)r.orig_rax != nr)
			return -EFAULT;
		return (long)r.rax;
	}
	return e < 0 ? e : -ETIMEDOUT;
}

/* Makes process @pid close a descriptor. Returns 0, or -EBUSY if it may still have it. */
static int inject_close(struct injection *in, pid_t pid, long number)
{
	_cleanup_fd_ int kept = -1;

	(void)inject_call(in, in->site.is_32bit ? I386_CLOSE : SYS_close, number, 0, 0, 0);
	kept = tasks_copy_fd(pid, (int)number);
	return kept == -EBADF ? 0 : -EBUSY;
}

int inject_take_fd(struct injection *in, pid_t pid, long number)
{
	_cleanup_fd_ int fd = -1;

	if (number < 0)
		return (int)number;
	fd = tasks_copy_fd(pid, (int)number);
	return inject_close(in, pid, number) < 0 ? -EBUSY : steal_fd(&fd);
}

int inject_swap(pid_t pid, uint64_t address, void *buf, size_t len)
{
	uint8_t old[INJECT_SWAP_MAX];
	struct iovec saved = {old, len}, own = {buf, len},
		     theirs = {(void *)(uintptr_t)address, len};

	if (len > sizeof(old) || process_vm_readv(pid, &saved, 1, &theirs, 1, 0) != (ssize_t)len)
		return -EFAULT;
	if (process_vm_writev(pid, &own, 1, &theirs, 1, 0) != (ssize_t)len) {
		(void)process_vm_writev(pid, &saved, 1, &theirs, 1, 0); /* a part may be writable */
		return -EFAULT;
	}
	memcpy(buf, old, len);
	return 0;
}

static bool is_room(pid_t pid, uint64_t address, size_t len)
{
	uint8_t bytes[INJECT_SWAP_MAX] = {0};

	return inject_swap(pid, address, bytes, len) == 0 &&
	       inject_swap(pid, address, bytes, len) == 0;
}

uint64_t inject_find_room(const struct injection *in, pid_t pid, size_t len)
{
	const uint64_t places[] = {(in->stack_pointer - RED_ZONE - len) & ~15ull,
				   in->stack_pointer & ~15ull};
	struct proc_stat st;

	for (size_t i = 0; i < ARRAY_SIZE(places); i++)
		if (is_room(pid, places[i], len))
			return places[i];
	/* The thread's stack pointer leads nowhere. */
	return proc_stat(pid, &st) == 0 && is_room(pid, st.stack, len) ? st.stack : 0;
}

/*
 * Like inject_call(), but stops the thread at the call's entry and exit, which raises no trap.
 * Changed code may have led to that entry, so it sets the registers there once more.
 */
static long call_without_trap(struct injection *in, long nr, const long *args)
{
	struct user_regs_struct regs = call_registers(in, nr, args);
	int r = 0;

	for (int i = 0; r >= 0 && r != CALL_STOP && i < ENTRY_TRIES; i++) {
		r = thread_set_regs(in->tid, &regs);
		if (r == 0)
			r = run_to_call(in);
	}
	if (r != CALL_STOP)
		return r < 0 ? r : -ETIMEDOUT;
	regs.orig_rax = (unsigned long long)nr;
	r = thread_set_regs(in->tid, &regs);
	if (r == 0)
		r = run_to_call(in);
	/* The kernel restarts the thread's own call only after a stop in its signal code. */
	if (r >= 0 && (ptrace(PTRACE_INTERRUPT, in->tid, NULL, NULL) < 0 ||
		       ptrace(PTRACE_CONT, in->tid, NULL, NULL) < 0))
		r = -errno;
	if (r >= 0)
		r = thread_wait(in->tid);
	if (r >= 0)
		r = get_any_regs(in->tid, &regs);
	return r < 0 ? r : (long)regs.rax;
}

/* Keeps the flags and the mask of the signal's action. */
static int ignore_trap(struct injection *in)
{
	const long nr = in->site.is_32bit ? I386_RT_SIGACTION : SYS_rt_sigaction;
	uint64_t saved[4] = {0}, action[4] = {0}; /* the kernel's struct sigaction */
	const uint64_t room = inject_find_room(in, in->tid, sizeof(action));
	long r;

	if (!room || inject_swap(in->tid, room, saved, sizeof(saved)) < 0)
		return -EFAULT;
	r = inject_call(in, nr, SIGTRAP, 0, (long)room, sizeof(uint64_t));
	if (r == 0)
		r = inject_swap(in->tid, room, action, sizeof(action));
	/* The action begins with the handler. Another thread may have set one meanwhile. */
	if (r == 0 && (in->site.is_32bit ? (uint32_t)*action : *action) <= (uintptr_t)SIG_IGN) {
		*action |= (uintptr_t)SIG_IGN;
		r = inject_swap(in->tid, room, action, sizeof(action));
		if (r == 0)
			r = call_without_trap(
				in, nr, (const long[]){SIGTRAP, (long)room, 0, sizeof(uint64_t)});
	}
	return inject_swap(in->tid, room, saved, sizeof(saved)) < 0 ? -EFAULT : (int)r;
}

int inject_end(struct injection *in)
{
	const int ignored = in->site.ignores_trap ? ignore_trap(in) : 0;
	struct user_regs_struct regs;
	int r, m;

	memcpy(&regs, in->saved_regs, sizeof(regs));
	r = thread_set_regs(in->tid, &regs);
	m = set_signal_mask(in->tid, in->saved_sigmask);
	if (in->rseq_cs_address && in->saved_rseq_cs &&
	    ptrace(PTRACE_POKEDATA, in->tid, in->rseq_cs_address, in->saved_rseq_cs) < 0)
		m = -errno;
	if (r == 0)
		r = m;
	if (r == -ESRCH)
		return r;
	outside_trap_return(in->tid, &in->held_trap);
	if (r < 0)
		(void)kill(in->tid, SIGKILL);
	return r < 0 ? r : ignored;
}
