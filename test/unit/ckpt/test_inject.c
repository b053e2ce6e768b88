/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests that stopping a process and injecting system calls leave its stops and signals intact. */
#include <dlfcn.h>
#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/rseq.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "ckpt/memory/private_memory.h"
#include "ckpt/memory/wiped_areas.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/thread_stop.h"
#include "common/cleanup.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "test/unit/harness.h"

static pid_t start(void)
{
	pid_t pid = fork();

	assert_true(pid >= 0);
	while (pid == 0)
		pause();
	return pid;
}

static void end(pid_t pid)
{
	assert_int_equal(kill(pid, SIGKILL), 0);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

static void ask_for_its_pid(pid_t pid)
{
	struct injection in;

	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	assert_int_equal(inject_call(&in, SYS_getpid, 0, 0, 0, 0), pid);
	assert_int_equal(inject_end(&in), 0);
}

static void sigstop_during_injection_is_kept(void **state)
{
	struct thread_stop t;
	pid_t pid = start();
	int status;

	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(kill(pid, SIGSTOP), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_true(WIFSTOPPED(status));
	end(pid);
}

/* Makes the process send itself these signals, and expects that it then runs. */
static void send_during_calls(int first, int second)
{
	struct thread_stop t;
	struct injection in;
	pid_t pid = start();
	int status;

	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	assert_int_equal(inject_call(&in, SYS_kill, pid, first, 0, 0), 0);
	assert_int_equal(inject_call(&in, SYS_kill, pid, second, 0, 0), 0);
	assert_int_equal(inject_end(&in), 0);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(kill(pid, SIGPWR), 0);
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_int_equal(status, SIGPWR);
}

static void sigcont_during_a_call_leaves_no_trap(void **state)
{
	send_during_calls(0, SIGCONT);
}

static void sigcont_ends_an_earlier_sigstop(void **state)
{
	send_during_calls(SIGSTOP, SIGCONT);
}

static void sigtrap_during_injection_is_kept(void **state)
{
	_cleanup_free_ char *text = NULL;
	struct thread_stop t;
	int status;
	pid_t pid;

	assert_ptr_not_equal(signal(SIGTRAP, _exit), SIG_ERR);
	pid = start();
	assert_ptr_not_equal(signal(SIGTRAP, SIG_DFL), SIG_ERR);
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(kill(pid, SIGTRAP), 0);
	ask_for_its_pid(pid);
	assert_int_equal(proc_read(pid, "status", &text), 0);
	assert_int_equal(number_after(text, "\nShdPnd:", 16), 1 << (SIGTRAP - 1));
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, W_EXITCODE(SIGTRAP, 0));
}

/* A freeze can find a thread between a fault and its handler. The child forges such a signal. */
static void inject_before_handler(int number)
{
	const pid_t pid = fork();
	const uint64_t none = 0;
	struct thread_stop t;
	int status;

	if (pid == 0) {
		siginfo_t fault = {.si_signo = number, .si_code = SI_KERNEL};
		sigset_t all;

		(void)signal(number, _exit);
		sigfillset(&all);
		sigprocmask(SIG_SETMASK, &all, NULL);
		_exit(syscall(SYS_rt_tgsigqueueinfo, getpid(), getpid(), number, &fault) ||
		      kill(getpid(), SIGSTOP));
	}
	assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(ptrace(PTRACE_SETSIGMASK, pid, sizeof(none), &none), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(kill(pid, SIGCONT), 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, W_EXITCODE(number, 0));
}

static void own_trap_reaches_its_handler(void **state)
{
	inject_before_handler(SIGTRAP);
}

static void own_faults_reach_their_handlers(void **state)
{
	inject_before_handler(SIGSEGV);
	inject_before_handler(SIGSYS);
}

static void stopped_stays_stopped(void **state)
{
	struct thread_stop t;
	pid_t pid = start();
	int status;

	assert_int_equal(kill(pid, SIGSTOP), 0);
	assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
	assert_int_equal(thread_stop(&t, pid), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(kill(pid, SIGCONT), 0);
	do
		assert_int_equal(waitpid(pid, &status, WUNTRACED | WCONTINUED), pid);
	while (!WIFCONTINUED(status));
	assert_int_equal(waitpid(pid, &status, WUNTRACED | WNOHANG), 0);
	end(pid);
}

/* Exits with 0 if its read() goes on after the injection, and SIGTRAP has kept its action. */
static int wait_with_ignored_trap(int fd)
{
	struct sigaction sa = {.sa_handler = SIG_IGN, .sa_flags = SA_NODEFER};
	char byte;

	sigaddset(&sa.sa_mask, SIGUSR1);
	if (sigaction(SIGTRAP, &sa, NULL) < 0 || write(fd, "", 1) != 1 || read(fd, &byte, 1) != 1)
		return 1;
	return raise(SIGTRAP) || sigaction(SIGTRAP, NULL, &sa) || !(sa.sa_flags & SA_NODEFER) ||
	       !sigismember(&sa.sa_mask, SIGUSR1);
}

static void ignored_trap_stays_ignored(void **state)
{
	struct thread_stop t;
	struct injection in;
	struct proc_stat st;
	int ends[2], status;
	char byte;
	pid_t pid;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	pid = fork();
	if (pid == 0)
		_exit(wait_with_ignored_trap(ends[1]));
	assert_int_equal(read(ends[0], &byte, 1), 1);
	while (proc_stat(pid, &st) == 0 && st.state == 'R')
		sched_yield();
	assert_int_equal(thread_stop(&t, pid), 0);
	ask_for_its_pid(pid);
	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	in.stack_pointer = 0;
	assert_int_equal(inject_end(&in), 0);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(write(ends[0], "", 1), 1);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	close(ends[0]);
	close(ends[1]);
}

static void half_restored_process_is_killed(void **state)
{
	struct thread_stop t;
	struct injection in;
	pid_t pid = start();
	int status;

	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	in.rseq_cs_address = in.saved_rseq_cs = 8; /* nothing is mapped there */
	assert_int_equal(inject_end(&in), -EIO);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, SIGKILL);
}

static void dispatched_calls_are_refused(void **state)
{
	static char selector = SYSCALL_DISPATCH_FILTER_ALLOW;
	const pid_t pid = fork();
	struct thread_stop t;
	struct injection in;

	if (pid == 0)
		_exit(prctl(PR_SET_SYSCALL_USER_DISPATCH, PR_SYS_DISPATCH_ON, 0, 0, &selector) ||
		      raise(SIGSTOP));
	assert_int_equal(waitpid(pid, NULL, WUNTRACED), pid);
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), -ENOTSUP);
	end(pid);
}

/* The child has a restartable sequence around the injected call, and its handler returns 42. */
static void rseq_cannot_divert_a_call(void **state)
{
	static const uint8_t code[] = {0xb8, 42,   0,   0,
				       0,    0xff, 0xe7}; /* mov $42, %eax; jmp *%rdi */
	const struct rseq *area = (void *)((char *)__builtin_thread_pointer() + __rseq_offset);
	struct {
		struct rseq_cs sequence;
		uint32_t signature;
		uint8_t handler[sizeof(code)];
	} *page = mmap(NULL, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_SHARED | MAP_ANONYMOUS,
		       -1, 0);
	const pid_t pid = fork();
	struct thread_stop t;
	struct injection in;

	if (pid == 0)
		for (;;)
			__atomic_store_n(&page->signature, RSEQ_SIG, __ATOMIC_RELAXED);
	while (!__atomic_load_n(&page->signature, __ATOMIC_RELAXED))
		sched_yield();
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(ptrace(PTRACE_POKEDATA, pid, &area->rseq_cs, page), 0);
	assert_int_equal(inject_begin(&in, pid, pid, PTRACE_O_EXITKILL), 0);
	memcpy(page->handler, code, sizeof(code));
	page->sequence = (struct rseq_cs){.start_ip = in.site.address,
					  .post_commit_offset = 1,
					  .abort_ip = (uintptr_t)page->handler};
	assert_int_equal(inject_call(&in, SYS_getpid, (long)in.site.address + 2, 0, 0, 0), pid);
	assert_int_equal(inject_end(&in), 0);
	assert_int_equal(ptrace(PTRACE_PEEKDATA, pid, &area->rseq_cs, 0L), (long)page);
	end(pid);
	munmap(page, 4096);
}

/* The first and the last area belong to other processes. */
static void wiped_areas_are_marked(void **state)
{
	enum { COUNT = 2000, SIZE = 4096, STEP = 2 * SIZE, INNER = 7 };
	static Worker__WipedArea areas[COUNT], *list[COUNT];
	const Worker__Extra extra = {.wiped_areas = list, .n_wiped_areas = COUNT};
	const size_t bytes = (size_t)COUNT * STEP;
	char *memory = mmap(NULL, bytes, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct ranges found = {0};
	struct thread_stop t;
	pid_t pid = start();
	size_t next = 1;

	for (size_t i = 0; i < COUNT; i++) {
		areas[i] = (Worker__WipedArea){
			.pid = INNER, .start = (uintptr_t)memory + i * STEP, .size = SIZE};
		list[i] = &areas[i];
	}
	areas[0].pid--;
	areas[COUNT - 1].pid++;
	assert_int_equal(thread_stop(&t, pid), 0);
	assert_int_equal(wiped_areas_restore(&extra, pid, INNER), 0);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(memory_wiped(pid, &found), 0);
	for (size_t i = 0; i < found.count; i++) {
		if (found.list[i].start - (uintptr_t)memory >= bytes)
			continue;
		assert_int_equal(found.list[i].start, areas[next++].start);
		assert_int_equal(found.list[i].end, found.list[i].start + SIZE);
	}
	assert_int_equal(next, COUNT - 1);
	ranges_done(&found);
	munmap(memory, bytes);
	end(pid);
}

static int signal_after_seize;

/* Wraps ptrace(), so that a signal can stop the tracee right after PTRACE_SEIZE. */
long ptrace(enum __ptrace_request request, ...)
{
	long (*real)(enum __ptrace_request, ...), r;
	void *address, *data;
	siginfo_t info;
	va_list ap;
	pid_t pid;

	va_start(ap, request);
	pid = va_arg(ap, pid_t);
	address = va_arg(ap, void *);
	data = va_arg(ap, void *);
	va_end(ap);
	*(void **)&real = dlsym(RTLD_NEXT, "ptrace");
	r = real(request, pid, address, data);
	if (request == PTRACE_SEIZE && signal_after_seize) {
		assert_int_equal(kill(pid, signal_after_seize), 0);
		assert_int_equal(waitid(P_PID, pid, &info, WSTOPPED | WNOWAIT), 0);
		signal_after_seize = 0;
	}
	return r;
}

/* The child exits with the number of the first signal that it gets. */
static void signal_during_stop_is_delivered(void **state)
{
	struct sigaction sa = {.sa_handler = _exit};
	struct thread_stop t;
	int status;
	pid_t pid;

	sigfillset(&sa.sa_mask);
	assert_int_equal(sigaction(SIGUSR1, &sa, NULL), 0);
	assert_int_equal(sigaction(SIGUSR2, &sa, NULL), 0);
	pid = start();
	signal_after_seize = SIGUSR1;
	assert_int_equal(thread_stop(&t, pid), 0);
	ask_for_its_pid(pid);
	assert_int_equal(thread_release(&t), 0);
	assert_int_equal(kill(pid, SIGUSR2), 0);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, W_EXITCODE(SIGUSR1, 0));
}

static int stop_self(void *arg)
{
	return (int)syscall(SYS_kill, syscall(SYS_getpid), SIGSTOP);
}

static int exit_at_once(void *arg)
{
	return 0;
}

/* Makes zombies until /proc needs @bytes to list them. Returns false if there may be no more. */
static bool fill_list_of_children(char *stack, int bytes)
{
	while (bytes > 0) {
		const pid_t pid =
			clone(exit_at_once, stack, CLONE_VM | CLONE_VFORK | SIGCHLD, NULL);

		if (pid < 0)
			return false;
		waitid(P_PID, (id_t)pid, &(siginfo_t){0}, WEXITED | WNOWAIT);
		bytes -= snprintf(NULL, 0, "%d ", (int)pid);
	}
	return true;
}

/* *@child becomes the pid of the vfork() child, or -1 if the earlier children cannot be made. */
static int be_vfork_parent(int earlier_bytes, pid_t *child)
{
	static char stack[64 << 10] __attribute__((aligned(16)));

	if (fill_list_of_children(stack + sizeof(stack), earlier_bytes))
		clone(stop_self, stack + sizeof(stack),
		      CLONE_VM | CLONE_VFORK | CLONE_CHILD_SETTID | SIGCHLD, NULL, NULL, NULL,
		      child);
	__atomic_store_n(child, -1, __ATOMIC_RELAXED);
	while (wait(NULL) > 0)
		;
	return 0;
}

static void expect_refusal(int earlier_bytes)
{
	pid_t *shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
			     MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	struct thread_stop t;
	pid_t pid, child;

	assert_ptr_not_equal(shared, MAP_FAILED);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0)
		_exit(be_vfork_parent(earlier_bytes, shared));
	while (!(child = __atomic_load_n(shared, __ATOMIC_RELAXED)))
		usleep(1000);
	if (child > 0) {
		assert_int_equal(thread_stop(&t, pid), -EBUSY);
		assert_int_equal(kill(child, SIGKILL), 0);
	}
	assert_int_equal(waitpid(pid, NULL, 0), pid);
	munmap(shared, sizeof(*shared));
	if (child < 0)
		skip();
}

static void vfork_parent_is_refused(void **state)
{
	expect_refusal(0);
}

static void vfork_parent_of_many_children_is_refused(void **state)
{
	expect_refusal(65 << 10);
}

/* The children of all later tests inherit this, and their injections end in another way. */
static int ignore_trap(void **state)
{
	return signal(SIGTRAP, SIG_IGN) == SIG_ERR;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(sigstop_during_injection_is_kept),
		cmocka_unit_test(sigcont_during_a_call_leaves_no_trap),
		cmocka_unit_test(sigcont_ends_an_earlier_sigstop),
		cmocka_unit_test(sigtrap_during_injection_is_kept),
		cmocka_unit_test(own_trap_reaches_its_handler),
		cmocka_unit_test(own_faults_reach_their_handlers),
		cmocka_unit_test(stopped_stays_stopped),
		cmocka_unit_test(ignored_trap_stays_ignored),
		cmocka_unit_test(half_restored_process_is_killed),
		cmocka_unit_test(dispatched_calls_are_refused),
		cmocka_unit_test(rseq_cannot_divert_a_call),
		cmocka_unit_test(wiped_areas_are_marked),
		cmocka_unit_test(signal_during_stop_is_delivered),
		cmocka_unit_test(vfork_parent_is_refused),
		cmocka_unit_test(vfork_parent_of_many_children_is_refused),
		cmocka_unit_test_setup(sigstop_during_injection_is_kept, ignore_trap),
		cmocka_unit_test_setup(sigcont_ends_an_earlier_sigstop, ignore_trap),
		cmocka_unit_test_setup(stopped_stays_stopped, ignore_trap),
		cmocka_unit_test_setup(rseq_cannot_divert_a_call, ignore_trap),
		cmocka_unit_test_setup(signal_during_stop_is_delivered, ignore_trap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
