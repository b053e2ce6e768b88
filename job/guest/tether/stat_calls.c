/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads held calls through a shim; see stat_calls.h. The job controls all that is read here, but
 * can only harm itself: nothing is written except to the caller's memory and registers.
 */
#include "job/guest/tether/stat_calls.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/user.h>
#include <time.h>
#include <linux/filter.h>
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
#include "common/system/child.h"
#include "common/system/proc_maps.h"
#include "job/guest/tether/traced_call.h"
#include "job/watcher/likeness.h"
#include "job/watcher/preload.h"

#define HALT_TICKS 1000 /* of 100 us each */
/* A program with fixed addresses begins at 4 MiB, far from where Linux would put its shim. */
#define LOW_PROGRAMS_END (UINT64_C(1) << 30)
#define LOW_SHIM (UINT64_C(2) << 20)

struct caller {
	const struct job_copy *copy;
	const struct stat_call *call;
	struct stat_outcome *outcome;
	struct traced_call thread;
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

/* Its signals are blocked. One would stop it, while its tracer waits for its end. */
static int try_tether(void *unused)
{
	struct sock_filter allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW);
	const struct sock_fprog filter = {1, &allow};

	return ptrace(PTRACE_TRACEME, 0, NULL, NULL) < 0 ||
	       syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, TETHER_FLAGS, &filter) < 0;
}

int stat_calls_check_node(struct err *e)
{
	const pid_t child = child_vfork(try_tether, NULL);

	if (child < 0)
		return err_sys(e, child, "cannot start a process");
	if (child_wait(child) == 0)
		return 0;
	return err_set(e, -ENOTSUP,
		       "cannot give the job its home's device and inode numbers: this node forbids "
		       "tracing (kernel.yama.ptrace_scope) or seccomp listeners; choose another "
		       "node, or use mosix-run --no-tether");
}

static void let_go_on(const struct caller *c, int error)
{
	if (traced_call_end_wait(&c->thread, 0, SECCOMP_USER_NOTIF_FLAG_CONTINUE))
		c->outcome->error = error;
}

/* A thread that has been killed is no reason to fetch its job. */
static void ask_for_home(const struct caller *c, int error, bool is_alive)
{
	c->outcome->needs_home = is_alive;
	c->outcome->error = is_alive ? error : 0;
}

/* Leaves the call waiting. */
static void refuse(const struct caller *c, int error)
{
	ask_for_home(c, error, traced_call_is_waiting(&c->thread));
}

/* Lets the stopped thread go. After an @error, its call starts again. */
static void release(struct caller *c, int error)
{
	traced_call_release(&c->thread);
	if (error < 0)
		ask_for_home(c, error, !c->thread.is_spent);
}

/* ------------------------------------------------------------------ patches */

static bool is_in_loader(const struct caller *c)
{
	return c->call->address > c->thread.shims.loader_code &&
	       c->call->address <= c->thread.shims.loader_code_end;
}

/* The site of a held call. */
struct patch {
	uint64_t start; /* 0 if its form allows no patch */
	int call;
};

static struct patch find_patch(const struct caller *c)
{
	struct patch p = {.call = c->call->what.number};

	p.start = shims_find_site(&c->thread.shims, c->call->address, p.call);
	if (!p.start) {
		p.call = SHIM_CALL_OF_ANY;
		p.start = shims_find_site(&c->thread.shims, c->call->address, p.call);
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
	       proc_maps_each(c->thread.shims.pid, classify_code, &address) == CODE_OF_FILE;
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
	if (!is_idle(tid) || thread_seize(tid, 0) < 0)
		return -EBUSY;
	h->caller->outcome->is_spent = true;
	if (thread_ask_to_stop(tid) < 0)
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
	const pid_t tid = c->thread.shims.pid;
	struct halt h = {c, 1};
	struct proc_stat st;

	/* A program that has no glibc yet has started no other process. */
	if (is_in_loader(c) && !c->thread.shims.glibc_head)
		return tasks_count_threads(tid) == 1;
	return tasks_each_thread_of(tid, may_run, NULL) == 0 && proc_stat(tid, &st) == 0 &&
	       !tasks_is_memory_shared(tid, st.parent) &&
	       tasks_each_thread_of(tid, halt_thread, &h) == 0 &&
	       tasks_count_threads(tid) == h.count;
}

/* If this does nothing, the site's next call is held too, and tries again. */
static void apply_patch(struct caller *c, const struct patch *p)
{
	struct shims *s = &c->thread.shims;
	const struct shim_search site = {p->start, c->call->address - p->start, p->call};

	if (!shims_find_near(s, p->start) || !is_in_file(c) || !halt_others(c))
		return;
	(void)shims_patch(s, &site, 1);
	if (is_in_loader(c))
		stat_shim_patch_near(s, p->start);
}

/* ------------------------------------------------------------------ calls */

/* A thread's last call leaves a hint here. Threads may share a place, so the hint can be wrong. */
struct memo {
	uint64_t shim;   /* spares Go and the like a look at their mappings */
	pid_t restarted; /* this Python is executing itself again */
};

static struct memo *memo_of(const struct caller *c)
{
	static struct memo memos[1021];

	return &memos[(size_t)c->thread.shims.pid % ARRAY_SIZE(memos)];
}

static uint64_t find_shim(struct caller *c, bool needs_all)
{
	const uint64_t last = memo_of(c)->shim;

	if (!needs_all && last && shims_has_magic(&c->thread.shims, last))
		return last;
	(void)shims_find(&c->thread.shims);
	return c->thread.shims.count ? c->thread.shims.list[0] : 0;
}

/* Makes the stopped thread enter @shim. */
static void send_thread(const struct caller *c, uint64_t shim)
{
	struct user_regs_struct regs = c->thread.regs;

	regs.rax = regs.orig_rax;
	regs.orig_rax = (unsigned long long)-1;
	regs.rcx = regs.rip;
	regs.rip = shim + stat_shim.entry;
	(void)thread_set_regs(c->thread.shims.pid, &regs);
}

/* Returns 0 or a negative errno, with the thread stopped unless that is -EAGAIN. */
static int make_shim(struct caller *c, uint64_t *ret)
{
	const uint64_t near = c->call->address < LOW_PROGRAMS_END ? LOW_SHIM : 0;
	const long address =
		thread_dispatches_calls(c->thread.shims.pid)
			? -ENOTSUP
			: traced_call_mmap(&c->thread, near, stat_shim.size, PROT_READ | PROT_EXEC);
	int r = address < 0 ? (int)address : shims_adopt(&c->thread.shims, (uint64_t)address);

	*ret = (uint64_t)address;
	return r < 0 ? r : stat_shim_update(&c->thread.shims, *ret, &c->copy->view);
}

/* The job of a traced process cannot move, so only a tracer from outside is worth waiting for. */
static void serve_traced(const struct caller *c, bool has_shim)
{
	if (!has_shim && !stat_view_is_away(&c->copy->view))
		let_go_on(c, -EPERM);
	else if (traced_call_has_inner_tracer(&c->thread))
		c->outcome->must_fail = traced_call_is_undisturbed(&c->thread);
	else
		refuse(c, -EPERM);
}

static void lead_through_shim(struct caller *c)
{
	const struct patch patch = find_patch(c);
	uint64_t shim = find_shim(c, patch.start);
	int r = traced_call_stop(&c->thread, c->copy->init);

	if (r == -EPERM)
		serve_traced(c, shim);
	if (r < 0)
		return;
	if (!shim)
		r = make_shim(c, &shim);
	if (r == -EAGAIN)
		return;
	if (r == 0) {
		memo_of(c)->shim = shim;
		if (patch.start)
			apply_patch(c, &patch);
		send_thread(c, shim);
	}
	release(c, r);
}

/*
 * Returns the result of @change, which writes to the caller's memory. If the kernel lets only a
 * tracer do that, this returns -EAGAIN: the call comes again, and finds nothing left to write.
 */
static int change_memory(struct caller *c, int (*change)(struct caller *c))
{
	int r = change(c);

	if (r != -EIO)
		return r;
	r = traced_call_stop(&c->thread, c->copy->init);
	if (r < 0)
		return r;
	release(c, change(c));
	return -EAGAIN;
}

static bool is_question(const struct caller *c)
{
	return c->call->what.args[5] == (c->copy->view.token | TOKEN_ASKS);
}

static int inform_shim(struct caller *c)
{
	const struct held_call *call = &c->call->what;
	const uint64_t shim = c->call->address & PAGE_MASK;

	if (is_question(c) && call->args[1] == (KEY_OF_BLOCK | BLOCK_UNKNOWN))
		return -ENOSPC;
	return is_question(c) ? stat_shim_answer(&c->thread.shims, shim, &c->copy->view,
						 call->number, (uint32_t)call->args[1])
			      : stat_shim_update(&c->thread.shims, shim, &c->copy->view);
}

static void serve_shim(struct caller *c)
{
	const struct held_call *call = &c->call->what;
	const int r = change_memory(c, inform_shim);

	if (r == -EAGAIN)
		return;
	if (r < 0)
		refuse(c, r);
	else if (is_question(c))
		(void)traced_call_end_wait(&c->thread, r, 0);
	else
		(void)traced_call_end_wait(&c->thread,
					   call->args[5] & TOKEN_ASKS ? -ESTALE : -EINTR, 0);
}

/*
 * Most children have no watcher, and it is too late for LD_PRELOAD now. But the program has run
 * none of its code, so it can begin again, unless a seccomp filter of its own might kill it for an
 * execve(). Returns false if it need not, or cannot.
 */
static bool restart_python(struct caller *c)
{
	const struct job_copy *copy = c->copy;
	const pid_t pid = c->thread.shims.pid;
	struct memo *memo = memo_of(c);
	struct preload_call call;
	int r;

	if (memo->restarted == pid || !copy->spec->automatic || !job_copy_carries(copy) ||
	    !preload_is_missing(pid) || likeness_has_sandbox(pid, copy->init, copy->spec->uid))
		return false;
	r = traced_call_stop(&c->thread, copy->init);
	if (r < 0)
		return r == -EAGAIN;
	memo->restarted = pid;
	if (preload_write_call(pid, c->thread.shims.memory, c->thread.regs.rsp, &call))
		traced_call_execve(&c->thread, call.path, call.argv, call.envp);
	else
		traced_call_release(&c->thread);
	return true;
}

static int patch_glibc(struct caller *c)
{
	return stat_shim_patch_glibc(&c->thread.shims);
}

/* An emulator such as valgrind makes the call from its own code, and could not run the shim. */
static void serve_new_program(struct caller *c)
{
	struct shims *s = &c->thread.shims;

	if (shims_find(s) == 0 && is_in_loader(c) && tasks_count_threads(s->pid) == 1) {
		if (restart_python(c))
			return;
		if (stat_view_is_translated(&c->copy->view) &&
		    change_memory(c, patch_glibc) == -EAGAIN)
			return;
	}
	if (memo_of(c)->restarted == s->pid)
		memo_of(c)->restarted = 0;
	let_go_on(c, 0);
}

static void serve_call(struct caller *c)
{
	const uint64_t page = c->call->address & PAGE_MASK;
	const uint64_t token = c->call->what.args[5] & ~TOKEN_ASKS;

	if (c->call->what.number == SYS_set_tid_address)
		serve_new_program(c);
	else if (token >> TOKEN_MAGIC_SHIFT == TOKEN_MAGIC &&
		 shims_has_magic(&c->thread.shims, page))
		serve_shim(c);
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
	struct caller c = {copy, call, answer, .thread.id = call->id,
			   .thread.shims = {.kind = &stat_shim, .pid = tid, .memory = memory}};

	set_up_inspector();
	FAIL_POINT("tether/stat");
	/* While the call waits, no other thread can have got the caller's number. */
	c.thread.listener = find_listener(call);
	if (c.thread.listener < 0)
		return c.thread.listener == -ENOENT ? 0 : c.thread.listener;
	if (memory < 0)
		return -EIO;
	serve_call(&c);
	traced_call_restart(&c.thread);
	c.outcome->is_spent |= c.thread.is_spent;
	return 0;
}

const struct inspection stat_calls = {STAT_CALLS_NAME, serve, sizeof(struct stat_call),
				      sizeof(struct stat_outcome), INSPECTOR_IS_ROOT};
