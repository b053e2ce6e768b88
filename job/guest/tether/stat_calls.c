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

#define STOP_SECONDS 3 /* a thread may be frozen before it stops */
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

enum code { CODE_OF_PROCESS = 1, CODE_OF_FILE, CODE_OF_LOADER };

static int classify_code(void *address, const struct proc_mapping *m)
{
	if (*(const uint64_t *)address > m->end)
		return 0;
	if (!m->inode || m->writable || m->shared)
		return CODE_OF_PROCESS;
	return shims_is_loader(m) ? CODE_OF_LOADER : CODE_OF_FILE;
}

static int code_of_call(const struct caller *c)
{
	uint64_t address = c->call->address;

	return proc_maps_each(c->shims.pid, classify_code, &address);
}

/* Returns the number of threads in the caller's process, or 0 if another shares its memory. */
static uint64_t count_threads(pid_t tid)
{
	_cleanup_free_ char *status = NULL;

	if (proc_read(tid, "status", &status) < 0 ||
	    tasks_is_memory_shared(tid, (pid_t)number_after(status, "\nPPid:", 10)))
		return 0;
	return number_after(status, "\nThreads:", 10);
}

/* An emulator such as valgrind makes the call from its own code, and could not run the shim. */
static void patch_new_program(struct caller *c)
{
	struct shims *s = &c->shims;

	if (shims_find(s) == 0 && c->call->address > s->loader_code &&
	    c->call->address <= s->loader_code_end && count_threads(s->pid) == 1)
		stat_shim_patch_glibc(s);
	let_go_on(c, 0);
}

/* The site of a held call that can be patched. */
struct patch {
	uint64_t start; /* 0 if there is none */
	int call;
	bool has_siblings, is_of_loader;
};

static struct patch find_patch(const struct caller *c)
{
	struct patch p = {.call = c->call->what.number};
	uint64_t thread_count;
	int code;

	p.start = shims_find_site(&c->shims, c->call->address, p.call);
	if (!p.start) {
		p.call = SHIM_CALL_OF_ANY;
		p.start = shims_find_site(&c->shims, c->call->address, p.call);
	}
	thread_count = p.start ? count_threads(c->shims.pid) : 0;
	code = thread_count ? code_of_call(c) : 0;
	if (code < CODE_OF_FILE)
		return (struct patch){0};
	p.has_siblings = thread_count > 1;
	p.is_of_loader = code == CODE_OF_LOADER;
	return p;
}

/*
 * Keeps a thread from executing an instruction while that is being written. One that sleeps is
 * spared, because its call might fail with EINTR. The inspector's end releases the others.
 */
static int halt_if_running(void *caller, pid_t pid, pid_t tid)
{
	const struct caller *c = caller;
	struct proc_stat st;

	if (proc_thread_stat(tid, &st) < 0 || st.state != 'R')
		return 0;
	c->outcome->is_spent = true;
	if (ptrace(PTRACE_SEIZE, tid, NULL, NULL) < 0 ||
	    ptrace(PTRACE_INTERRUPT, tid, NULL, NULL) < 0)
		return errno == ESRCH ? 0 : -errno;
	return 0;
}

static void apply_patch(struct caller *c, const struct patch *p)
{
	if (p->has_siblings && tasks_each_thread_of(c->shims.pid, halt_if_running, c) < 0)
		return;
	(void)shims_patch(&c->shims, p->start, c->call->address - p->start, p->call);
	if (p->is_of_loader)
		stat_shim_patch_near(&c->shims, p->start);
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
 * Lets the thread start its call again, and turns that into an mmap(). Its registers are wrong only
 * while it is in the kernel, where neither a signal nor a freeze can reach it. Returns the result,
 * with the thread stopped; or returns -EAGAIN, and has released the thread.
 */
static long map_shim(struct caller *c)
{
	const long options = PTRACE_O_TRACESYSGOOD | PTRACE_O_EXITKILL;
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
	if (ptrace(PTRACE_SETOPTIONS, tid, NULL, options | PTRACE_O_SUSPEND_SECCOMP) < 0)
		(void)ptrace(PTRACE_SETOPTIONS, tid, NULL, options);
	if (thread_set_regs(tid, &regs) < 0 || ptrace(PTRACE_SYSCALL, tid, NULL, NULL) < 0 ||
	    thread_wait(tid) < 0 || thread_get_regs(tid, &regs) < 0 ||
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

static int serve(const struct job_copy *copy, const void *question, void *answer)
{
	const struct stat_call *call = question;
	const pid_t tid = call->what.tid;
	_cleanup_fd_ int memory = open(proc_path(tid, "mem").s, O_RDWR | O_CLOEXEC);
	_cleanup_fd_ int listener = tasks_copy_fd(call->guest, call->listener);
	struct caller c = {copy, call, answer, listener,
			   .shims = {.kind = &stat_shim, .pid = tid, .memory = memory}};

	set_up_inspector();
	FAIL_POINT("tether/stat");
	if (listener < 0)
		return listener;
	/* While the call waits, no other thread can have got the caller's number. */
	if (ioctl(listener, SECCOMP_IOCTL_NOTIF_ID_VALID, &call->id) < 0)
		return 0;
	if (memory < 0)
		return -EIO;
	serve_call(&c);
	return 0;
}

const struct inspection stat_calls = {STAT_CALLS_NAME, serve, sizeof(struct stat_call),
				      sizeof(struct stat_outcome)};
