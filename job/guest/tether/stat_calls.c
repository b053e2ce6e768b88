/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads held calls through a shim; see stat_calls.h. The job controls all that is read here, but
 * can only harm itself: nothing is written except to the caller's memory and registers.
 */
#include "job/guest/tether/stat_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <sys/wait.h>
#include <time.h>
#include <linux/futex.h>
#include <linux/seccomp.h>

#include "ckpt/files/stat_shim.h"
#include "ckpt/process/family_helpers.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/tasks.h"
#include "ckpt/process/tether_mark.h"
#include "ckpt/process/thread_stop.h"
#include "common/array.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs/disk_marks.h"
#include "common/number.h"
#include "common/system/proc_maps.h"

#define STOP_SECONDS 3  /* a thread may be frozen before it stops */
#define HALT_TICKS 1000 /* of 100 us each */
#define RED_ZONE 128
#define INTERRUPT_STOP (SIGTRAP | PTRACE_EVENT_STOP << 8)
#define CALL_STOP (SIGTRAP | 0x80)
/* A program with fixed addresses begins at 4 MiB, far from where Linux would put its shim. */
#define LOW_PROGRAMS_END (UINT64_C(1) << 30)
#define LOW_SHIM (UINT64_C(2) << 20)

struct caller {
	const struct job_copy *copy;
	const struct stat_call *call;
	struct stat_outcome *outcome;
	int listener;
	struct shims shims;
	struct user_regs_struct regs; /* in its call */
};

bool stat_call_is_known(int number)
{
	return number == SYS_set_tid_address || stat_shim_serves(number);
}

const char *stat_call_explain(int error)
{
	if (error == -EPERM)
		return "it is traced, as by strace or gdb";
	if (error == -EBUSY)
		return "this node allows no tether";
	return error == -ENOSPC ? "this node cannot tell more of home's disks apart"
				: strerror(-error);
}

static bool end_wait(const struct caller *c, int result, uint32_t flags)
{
	struct seccomp_notif_resp r = {
		.id = c->call->id, .val = MAX(result, 0), .error = MIN(result, 0), .flags = flags};

	return ioctl(c->listener, SECCOMP_IOCTL_NOTIF_SEND, &r) == 0;
}

static void let_go_on(const struct caller *c, int error)
{
	if (end_wait(c, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE))
		c->outcome->error = error;
}

/* ------------------------------------------------------------------ patches */

static bool is_in_loader(const struct caller *c)
{
	return c->call->address > c->shims.loader_code &&
	       c->call->address <= c->shims.loader_code_end;
}

/* An emulator such as valgrind makes the call from its own code, and could not run the shim. */
static void patch_new_program(struct caller *c)
{
	if (shims_find(&c->shims) == 0 && is_in_loader(c) && tasks_count_threads(c->shims.pid) == 1)
		stat_shim_patch_glibc(&c->shims);
	let_go_on(c, 0);
}

/* The site of a held call. */
struct patch {
	uint64_t start; /* 0 if its form allows no patch */
	int call;
};

static struct patch find_patch(const struct caller *c)
{
	struct patch p = {.call = c->call->what.number};

	p.start = shims_find_site(&c->shims, c->call->address, p.call);
	if (!p.start) {
		p.call = SHIM_CALL_OF_ANY;
		p.start = shims_find_site(&c->shims, c->call->address, p.call);
	}
	return p;
}

enum code { CODE_OF_PROCESS = 1, CODE_OF_FILE };

static int classify_code(void *address, const struct proc_mapping *m)
{
	if (*(const uint64_t *)address > m->end)
		return 0;
	return !m->inode || m->writable || m->shared ? CODE_OF_PROCESS : CODE_OF_FILE;
}

static bool is_in_file(const struct caller *c)
{
	uint64_t address = c->call->address;

	return is_in_loader(c) ||
	       proc_maps_each(c->shims.pid, classify_code, &address) == CODE_OF_FILE;
}

/* True if the thread sleeps in a call that starts again unchanged after a stop. */
static bool is_idle(pid_t tid)
{
	struct held_call call;
	int command;

	if (!held_call_of(tid, &call))
		return false;
	command = (int)call.args[1] & FUTEX_CMD_MASK;
	if (call.number == SYS_futex)
		return (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET) && !call.args[3];
	return call.number == SYS_wait4 || call.number == SYS_waitid || call.number == SYS_pause ||
	       stat_shim_serves(call.number);
}

struct halt {
	const struct caller *caller;
	unsigned int count; /* of threads that cannot run, with the caller */
};

static int may_run(void *unused, pid_t pid, pid_t tid)
{
	return (tid != pid && !is_idle(tid)) || tasks_has_vfork_child(tid);
}

/* A thread that sleeps after the interrupt cannot leave the kernel until the inspector ends. */
static int halt_thread(void *halt, pid_t pid, pid_t tid)
{
	const struct timespec tick = {.tv_nsec = 100000};
	struct halt *h = halt;

	if (tid == pid)
		return 0;
	if (!is_idle(tid) || ptrace(PTRACE_SEIZE, tid, NULL, NULL) < 0)
		return -EBUSY;
	h->caller->outcome->is_spent = true;
	if (ptrace(PTRACE_INTERRUPT, tid, NULL, NULL) < 0)
		return -errno;
	for (int i = 0; !is_idle(tid); i++)
		if (i == HALT_TICKS || nanosleep(&tick, NULL) < 0)
			return -ETIMEDOUT;
	h->count++;
	return 0;
}

/*
 * Returns true once no thread can execute a jump that is half written. Only idle threads are
 * stopped for that, because the call of any other might fail with EINTR.
 */
static bool halt_others(const struct caller *c)
{
	const pid_t tid = c->shims.pid;
	struct halt h = {c, 1};
	struct proc_stat st;

	/* A program that has no glibc yet has started no other process. */
	if (is_in_loader(c) && !c->shims.glibc_head)
		return tasks_count_threads(tid) == 1;
	return tasks_each_thread_of(tid, may_run, NULL) == 0 && proc_stat(tid, &st) == 0 &&
	       !tasks_is_memory_shared(tid, st.parent) &&
	       tasks_each_thread_of(tid, halt_thread, &h) == 0 &&
	       tasks_count_threads(tid) == h.count;
}

/* If this does nothing, the site's next call is held too, and tries again. */
static void apply_patch(struct caller *c, const struct patch *p)
{
	struct shims *s = &c->shims;
	const struct shim_search site = {p->start, c->call->address - p->start, p->call};

	if (!shims_find_near(s, p->start) || !is_in_file(c) || !halt_others(c))
		return;
	(void)shims_patch(s, &site, 1);
	if (is_in_loader(c))
		stat_shim_patch_near(s, p->start);
}

/* ------------------------------------------------------------------ the traced thread */

/* Like thread_wait(), but returns -ETIMEDOUT if the thread does not stop. */
static int await_stop(const struct caller *c)
{
	const struct timespec limit = {.tv_sec = STOP_SECONDS};
	const pid_t tid = c->shims.pid;
	sigset_t child;

	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	for (;;) {
		int status;
		const pid_t found = waitpid(tid, &status, WNOHANG | __WALL);

		if (found < 0 || (found > 0 && !WIFSTOPPED(status)))
			return -ESRCH;
		if (found > 0)
			return status >> 8;
		if (sigtimedwait(&child, NULL, &limit) < 0 && errno == EAGAIN)
			return -ETIMEDOUT;
	}
}

/* Lets the thread go after await_stop() has returned @stop, with the signal if that is one. */
static void release(const struct caller *c, int stop)
{
	const long signal = stop > 0 && stop < NSIG ? stop : 0;

	c->outcome->is_spent |= stop < 0 || ptrace(PTRACE_DETACH, c->shims.pid, NULL, signal) < 0;
}

/* The guest and its helpers trace a thread only for a moment. */
static bool is_traced_briefly(const struct caller *c)
{
	_cleanup_free_ char *status = NULL, *name = NULL;
	pid_t tracer;

	if (proc_read(c->shims.pid, "status", &status) < 0)
		return true;
	tracer = (pid_t)number_after(status, "\nTracerPid:", 10);
	if (!tracer) { /* it has just left, unless this node forbids all tracing */
		c->outcome->is_spent = ptrace(PTRACE_SEIZE, c->shims.pid, NULL, NULL) == 0;
		return c->outcome->is_spent;
	}
	return proc_read(tracer, "comm", &name) < 0 ||
	       (strncmp(name, "mosix-", strlen("mosix-")) == 0 &&
		tasks_namespace(tracer, "pid") != tasks_namespace(c->copy->init, "pid"));
}

/* Stops the thread at the end of its call, which is to start again. Returns false otherwise. */
static bool stop_in_call(struct caller *c)
{
	const pid_t tid = c->shims.pid;
	bool is_in_call;
	int stop;

	if (ptrace(PTRACE_SEIZE, tid, NULL, PTRACE_O_TRACESYSGOOD) < 0) {
		if (!is_traced_briefly(c))
			let_go_on(c, -EPERM);
		return false;
	}
	is_in_call =
		ptrace(PTRACE_INTERRUPT, tid, NULL, NULL) == 0 && end_wait(c, -TETHER_RESTART, 0);
	/* Otherwise it may wait in its next call, which only the guest could end. */
	stop = is_in_call ? await_stop(c) : -ESRCH;
	if (stop == INTERRUPT_STOP && thread_get_regs(tid, &c->regs) == 0)
		return true;
	release(c, stop);
	return false;
}

/*
 * Makes @regs return to code that repeats the held call with its own registers, which the thread
 * runs only if the inspector is killed. The code lies in the padding at the end of the vDSO.
 */
static bool add_way_back(const struct caller *c, struct user_regs_struct *regs)
{
	/* pop %rdi, %rsi, %rdx, %r10, %r8, %r9, %rax, %rcx, %rsp; notrack jmp *%rcx */
	static const char code[] = "\x5f\x5e\x5a\x41\x5a\x41\x58\x41\x59\x58\x59\x5c\x3e\xff\xe1";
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
	regs->rip = place;
	regs->rsp = stack;
	return true;
}

/*
 * Lets the thread start its call again, and turns that into an mmap(). Its registers are wrong only
 * while it is in the kernel, where neither a signal nor a freeze can reach it. Returns the result,
 * with the thread stopped; or returns -EAGAIN, and has released the thread.
 */
static long map_shim(struct caller *c)
{
	long options = PTRACE_O_TRACESYSGOOD;
	const pid_t tid = c->shims.pid;
	struct user_regs_struct regs, again = c->regs;
	int stop = ptrace(PTRACE_SYSCALL, tid, NULL, NULL) < 0 ? -ESRCH : await_stop(c);

	if (stop != CALL_STOP || thread_get_regs(tid, &regs) < 0 || regs.rip != c->regs.rip ||
	    regs.orig_rax != c->regs.orig_rax) {
		release(c, stop);
		return -EAGAIN;
	}
	regs.orig_rax = SYS_mmap;
	regs.rdi = c->call->address < LOW_PROGRAMS_END ? LOW_SHIM : 0;
	regs.rsi = stat_shim.size;
	regs.rdx = PROT_READ | PROT_EXEC;
	regs.r10 = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
	regs.r8 = (unsigned long long)-1;
	regs.r9 = 0;
	again.rax = again.orig_rax;
	again.orig_rax = (unsigned long long)-1;
	again.rip -= SYSCALL_INSN_LEN;
	if (!add_way_back(c, &regs))
		options |= PTRACE_O_EXITKILL;
	if (ptrace(PTRACE_SETOPTIONS, tid, NULL, options | PTRACE_O_SUSPEND_SECCOMP) < 0)
		(void)ptrace(PTRACE_SETOPTIONS, tid, NULL, options);
	if (thread_set_regs(tid, &regs) < 0 || FAIL_POINT("tether/before-mmap") < 0 ||
	    ptrace(PTRACE_SYSCALL, tid, NULL, NULL) < 0 || thread_wait(tid) < 0 ||
	    FAIL_POINT("tether/after-mmap") < 0 || thread_get_regs(tid, &regs) < 0 ||
	    thread_set_regs(tid, &again) < 0) {
		release(c, -ESRCH); /* it has been killed */
		return -EAGAIN;
	}
	(void)ptrace(PTRACE_SETOPTIONS, tid, NULL, NULL);
	return (long)regs.rax == -EAGAIN ? -ENOMEM : (long)regs.rax;
}

/* ------------------------------------------------------------------ calls */

/* A thread's last call leaves a hint here. Threads may share a place, so the hint can be wrong. */
struct memo {
	uint64_t shim; /* spares Go and the like a look at their mappings */
	pid_t failed;  /* this thread could get no shim, and its call is coming again */
	int error;
};

static struct memo *memo_of(const struct caller *c)
{
	static struct memo memos[1021];

	return &memos[(size_t)c->shims.pid % ARRAY_SIZE(memos)];
}

static uint64_t find_shim(struct caller *c, bool needs_all)
{
	const uint64_t last = memo_of(c)->shim;

	if (!needs_all && last && shims_has_magic(&c->shims, last))
		return last;
	(void)shims_find(&c->shims);
	return c->shims.count ? c->shims.list[0] : 0;
}

/* Makes the stopped thread enter @shim. */
static void send_thread(const struct caller *c, uint64_t shim)
{
	struct user_regs_struct regs = c->regs;

	regs.rax = regs.orig_rax;
	regs.orig_rax = (unsigned long long)-1;
	regs.rcx = regs.rip;
	regs.rip = shim + stat_shim.entry;
	(void)thread_set_regs(c->shims.pid, &regs);
}

/* Returns 0 or a negative errno, with the thread stopped unless that is -EAGAIN. */
static int make_shim(struct caller *c, uint64_t *ret)
{
	const long address = thread_dispatches_calls(c->shims.pid) ? -ENOTSUP : map_shim(c);
	int r = address < 0 ? (int)address : shims_adopt(&c->shims, (uint64_t)address);

	*ret = (uint64_t)address;
	return r < 0 ? r : stat_shim_update(&c->shims, *ret, &c->copy->view);
}

static void lead_through_shim(struct caller *c)
{
	struct memo *memo = memo_of(c);
	const struct patch patch = find_patch(c);
	uint64_t shim = find_shim(c, patch.start);
	int r = 0;

	if (!shim && memo->failed == c->shims.pid) {
		memo->failed = 0;
		let_go_on(c, memo->error);
		return;
	}
	if (!stop_in_call(c))
		return;
	if (!shim)
		r = make_shim(c, &shim);
	if (r == -EAGAIN)
		return;
	if (r < 0) {
		memo->failed = c->shims.pid;
		memo->error = r;
	} else {
		memo->shim = shim;
		if (patch.start)
			apply_patch(c, &patch);
		send_thread(c, shim);
	}
	release(c, 0);
}

static void serve_shim(const struct caller *c, uint64_t shim)
{
	const struct held_call *call = &c->call->what;
	const struct stat_view *view = &c->copy->view;
	int r;

	if (call->args[5] == (view->token | TOKEN_ASKS)) {
		r = stat_shim_answer(&c->shims, shim, view, call->number, (uint32_t)call->args[1]);
		c->outcome->error =
			call->args[1] == (KEY_OF_BLOCK | BLOCK_UNKNOWN) ? -ENOSPC : MIN(r, 0);
		(void)end_wait(c, r, 0);
	} else if ((r = stat_shim_update(&c->shims, shim, view)) < 0) {
		let_go_on(c, r);
	} else {
		(void)end_wait(c, call->args[5] & TOKEN_ASKS ? -ESTALE : -EINTR, 0);
	}
}

static void serve_call(struct caller *c)
{
	const uint64_t page = c->call->address & PAGE_MASK;
	const uint64_t token = c->call->what.args[5] & ~TOKEN_ASKS;

	if (c->call->what.number == SYS_set_tid_address)
		patch_new_program(c);
	else if (token >> TOKEN_MAGIC_SHIFT == TOKEN_MAGIC && shims_has_magic(&c->shims, page))
		serve_shim(c, page);
	else if (stat_view_is_translated(&c->copy->view))
		lead_through_shim(c);
	else
		let_go_on(c, 0);
}

static void set_up_inspector(void)
{
	/* On a busy node, a short time slice lets it run as soon as it wakes (Linux 6.12). */
	static const struct {
		uint32_t size, policy;
		uint64_t flags;
		uint32_t nice, priority;
		uint64_t slice_nsec, unused[2];
	} prompt = {sizeof(prompt), .slice_nsec = 100000};
	static bool is_set_up;
	sigset_t child;

	if (is_set_up)
		return;
	is_set_up = true;
	(void)prctl(PR_SET_PDEATHSIG, 0);
	(void)syscall(SYS_sched_setattr, 0, &prompt, 0);
	sigemptyset(&child);
	sigaddset(&child, SIGCHLD);
	(void)sigprocmask(SIG_BLOCK, &child, NULL);
	(void)signal(SIGCHLD, SIG_DFL);
}

/*
 * Returns the listener at which @call waits, or a negative errno: -ENOENT if it waits no longer.
 * Most calls have the listener of the last one, and no other listener knows their ID.
 */
static int find_listener(const struct stat_call *call)
{
	static int listener = -1;

	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) == 0)
		return listener;
	fd_close(listener);
	listener = tasks_copy_fd(call->guest, call->listener);
	if (listener >= 0 && ioctl(listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) < 0)
		return -ENOENT;
	return listener;
}

static int serve(const struct job_copy *copy, const void *question, void *answer)
{
	const struct stat_call *call = question;
	const pid_t tid = call->what.tid;
	_cleanup_fd_ int memory = open(proc_path(tid, "mem").s, O_RDWR | O_CLOEXEC);
	struct caller c = {copy, call, answer,
			   .shims = {.kind = &stat_shim, .pid = tid, .memory = memory}};

	set_up_inspector();
	FAIL_POINT("tether/stat");
	/* While the call waits, no other thread can have got the caller's number. */
	c.listener = find_listener(call);
	if (c.listener < 0)
		return c.listener == -ENOENT ? 0 : c.listener;
	if (memory < 0)
		return -EIO;
	serve_call(&c);
	return 0;
}

const struct inspection stat_calls = {STAT_CALLS_NAME, serve, sizeof(struct stat_call),
				      sizeof(struct stat_outcome)};
