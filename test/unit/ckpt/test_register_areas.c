/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the search for code with XSAVE, and the adaptation of real processes. A child plays one
 * that has come from another CPU: it shrinks its sizes, or falsifies its frames.
 */
#include <elf.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/user.h>
#include <sys/wait.h>

#include "ckpt/process/cpu_features.h"
#include "ckpt/process/inject.h"
#include "ckpt/process/thread_stop.h"
#include "ckpt/state/register_areas.h"
#include "ckpt/state/register_code.h"
#include "common/array.h"
#include "common/system/proc_maps.h"
#include "test/unit/harness.h"

#define MIB (1u << 20)
#define SMALL_FRAME 640u

/* ------------------------------------------------------------------ code */

/* The compiler must not put the bytes into our own code, which other tests search. */
static struct register_code search(const char *volatile bytes, size_t len)
{
	uint8_t code[256];
	struct register_code found = {0};

	memset(code, 0x90, sizeof(code));
	memcpy(code, bytes, len);
	register_code_search(&(struct code_piece){code, sizeof(code), 0, sizeof(code), 0x1000},
			     &found);
	return found;
}
#define SEARCH(text) search(text, sizeof(text) - 1)

#define FRAME "\x48\x83\xe4\xc0\x48\x2b\x25\x00\x01\x00\x00"
#define MASK "\xb8\xee\x00\x00\x00\x31\xd2"
#define XSAVEC "\x0f\xc7\x64\x24\x40"
#define XRSTOR "\x0f\xae\x6c\x24\x40"
#define OWN_XSAVE "\x31\xd2\x0f\xae\x27"

static void test_trampoline(void **state)
{
	const struct register_code c = SEARCH(FRAME MASK XSAVEC "\x48\x8b\x7b\x08" XRSTOR);

	assert_false(c.has_other_xsave);
	assert_int_equal(c.count, 1);
	assert_int_equal(c.trampolines[0].begin, 0x1000);
	assert_int_equal(c.trampolines[0].end, 0x1000 + 27);
	assert_int_equal(c.trampolines[0].size_word, 0x1000 + 11 + 0x100);
	assert_int_equal(c.trampolines[0].sets, 0xee);
	assert_int_equal(c.trampolines[0].area_offset, 0x40);
	assert_true(c.trampolines[0].binds);
	assert_false(SEARCH(FRAME MASK XSAVEC XRSTOR).trampolines[0].binds);
}

static void test_other_xsave(void **state)
{
	assert_true(SEARCH(MASK XSAVEC XRSTOR).has_other_xsave);
	assert_true(SEARCH(FRAME XSAVEC XRSTOR).has_other_xsave);
	assert_true(SEARCH(FRAME MASK XSAVEC).has_other_xsave);
	assert_true(SEARCH(OWN_XSAVE).has_other_xsave);
	/* xsaveopt64 0xc0(%rcx), with the mask from elsewhere; xrstor64 0xc0(%rcx) */
	assert_true(
		SEARCH("\x48\x0f\xae\xb1\xc0\0\0\0\xc3\x48\x0f\xae\xa9\xc0\0\0\0").has_other_xsave);
}

static void test_no_xsave(void **state)
{
	assert_false(SEARCH("\x31\xd2\xe8\x0f\xae\x20\x00").has_other_xsave);     /* call */
	assert_false(SEARCH("\x31\xd2\x0f\xae\xf0").has_other_xsave);             /* mfence */
	assert_false(SEARCH("\x31\xd2\x0f\xae\x44\x24\x40").has_other_xsave);     /* fxsave */
	assert_false(SEARCH("\x31\xd2\x0f\xae\xb1\x95\xb0\x63").has_other_xsave); /* data */
	assert_false(SEARCH("\x0f\xae\x27").has_other_xsave);
}

/* ------------------------------------------------------------------ processes */

static int ready;                /* the child writes here before it waits */
static struct trampoline binder; /* of our ld.so, with addresses */

static int find_binder(void *unused, const struct proc_mapping *m)
{
	const size_t size = m->end - m->start;
	struct register_code c = {0};

	if (m->executable && strstr(m->name, "/ld-linux"))
		register_code_search(
			&(struct code_piece){(const uint8_t *)m->start, size, 0, size, m->start},
			&c);
	for (size_t i = 0; i < c.count; i++)
		if (c.trampolines[i].binds)
			binder = c.trampolines[i];
	return 0;
}

static uint64_t *size_word(void)
{
	return (uint64_t *)binder.size_word;
}

static void wait_for_ever(void)
{
	if (write(ready, "x", 1) != 1)
		_exit(1);
	for (;;)
		pause();
}

/* Returns a stopped child that has called wait_for_ever() in @fn. */
static pid_t start(void (*fn)(void))
{
	struct thread_stop stop;
	int ends[2];
	pid_t pid;
	char c;

	if (!(cpu_xcr0() & XCR0_AVX))
		skip();
	assert_int_equal(proc_maps_each(getpid(), find_binder, NULL), 0);
	assert_true(binder.size_word);
	assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		ready = ends[1];
		fn();
		_exit(1);
	}
	close(ends[1]);
	assert_int_equal(read(ends[0], &c, 1), 1);
	close(ends[0]);
	assert_int_equal(thread_stop(&stop, pid), 0);
	return pid;
}

static int adapt(pid_t pid, bool shifts_sets, struct err *e)
{
	struct register_areas *a =
		register_areas_new(&(struct register_change){.shifts_sets = shifts_sets});
	int r;

	assert_non_null(a);
	r = register_areas_adapt(a, pid, e);
	register_areas_freep(&a);
	return r;
}

static void end(pid_t pid)
{
	kill(pid, SIGKILL);
	assert_int_equal(waitpid(pid, NULL, 0), pid);
}

/* @reason is NULL if the process must pass. */
static void assert_verdict(pid_t pid, const char *reason)
{
	struct err e = {0};
	const int r = adapt(pid, false, &e);

	end(pid);
	if (reason ? r != -ENOTSUP || !strstr(e.text, reason) || e.cause != CAUSE_REGISTERS : r)
		fail_msg("wanted \"%s\", got %d: %s", reason ? reason : "", r, e.text);
}

static uint64_t peek_word(pid_t pid, const void *address)
{
	return (uint64_t)ptrace(PTRACE_PEEKDATA, pid, address, NULL);
}

static void poke_word(pid_t pid, const void *address, uint64_t value)
{
	assert_int_equal(ptrace(PTRACE_POKEDATA, pid, address, value), 0);
}

static void test_frame_grows(void **state)
{
	const pid_t pid = start(wait_for_ever);
	struct err e;

	poke_word(pid, size_word(), SMALL_FRAME);
	assert_int_equal(adapt(pid, false, &e), 0);
	assert_in_range(peek_word(pid, size_word()), 64 + cpu_xsave_size_for(binder.sets), 4096);
	assert_int_equal(peek_word(pid, size_word()) % 64, 0);
	poke_word(pid, size_word(), 16384);
	assert_int_equal(adapt(pid, false, &e), 0);
	assert_int_equal(peek_word(pid, size_word()), 16384);
	poke_word(pid, size_word(), 100);
	assert_verdict(pid, "has code in ld-linux");
}

static void test_least_signal_stack_grows(void **state)
{
	const uint64_t real = getauxval(AT_MINSIGSTKSZ);
	const pid_t pid = start(wait_for_ever);
	const uint64_t *vector = (const uint64_t *)environ, *copy = size_word();
	struct err e;

	while (vector[-1] != AT_MINSIGSTKSZ || *vector != real)
		vector++;
	while (copy[-1] != PAGE_SIZE)
		copy--;
	assert_int_equal(*copy, real);
	poke_word(pid, vector, 1000);
	poke_word(pid, copy, 1000);
	assert_int_equal(adapt(pid, false, &e), 0);
	assert_int_equal(peek_word(pid, vector), real);
	assert_int_equal(peek_word(pid, copy), real);
	end(pid);
}

static void map_code(const void *bytes, size_t len, size_t place)
{
	uint8_t *code = mmap(NULL, (size_t)2 * MIB, PROT_READ | PROT_WRITE,
			     MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (!code || code == MAP_FAILED)
		abort();
	memcpy(code + place, bytes, len);
	mprotect(code, (size_t)2 * MIB, PROT_READ | PROT_EXEC);
	wait_for_ever();
}

/* The instruction lies across the border of two pieces. */
static void map_own_xsave(void)
{
	static const char *volatile bytes = OWN_XSAVE;

	map_code(bytes, strlen(OWN_XSAVE), MIB - 3);
}

static void test_own_xsave(void **state)
{
	assert_verdict(start(map_own_xsave), "has code in its memory that saves them itself");
}

/* This program has the mark of signal frames in its code. */
static void test_reader_of_frames(void **state)
{
	const pid_t pid = start(wait_for_ever);
	struct err e;

	assert_int_equal(adapt(pid, true, &e), -ENOTSUP);
	assert_non_null(strstr(e.text, "looks for them in signal frames"));
	assert_verdict(pid, NULL);
}

/* How the handler falsifies its frame. */
static enum { AS_IT_IS, OF_SSE, UNUSED_AVX, OF_AVX, LARGER, OTHER_SETS, IN_TRAMPOLINE } falsified;

static void falsify_frame(int sig, siginfo_t *info, void *context)
{
	ucontext_t *u = context;
	uint8_t *area = (uint8_t *)u->uc_mcontext.fpregs;
	struct _fpx_sw_bytes *sw = (void *)(area + 464);
	const uint32_t mark = FP_XSTATE_MAGIC2;

	if (falsified >= OF_SSE && falsified <= OF_AVX) {
		sw->xstate_size = 832;
		sw->xstate_bv = XCR0_SSE | XCR0_AVX;
		area[512] = falsified == OF_SSE ? XCR0_SSE : XCR0_SSE | XCR0_AVX;
		memset(area + 513, 0, 832 - 513);
		area[831] = falsified != UNUSED_AVX;
	}
	if (falsified == LARGER)
		sw->xstate_size = cpu_xsave_size() + 64;
	if (falsified == OTHER_SETS)
		sw->xstate_bv |= UINT64_C(1) << 40;
	if (falsified == IN_TRAMPOLINE)
		u->uc_mcontext.gregs[REG_RIP] = (greg_t)binder.end;
	memcpy(area + sw->xstate_size, &mark, sizeof(mark));
	wait_for_ever();
}

static void enter_handler(void)
{
	static char stack[1 << 17];

	sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof(stack) / 2}, NULL);
	sigaction(SIGUSR1,
		  &(struct sigaction){.sa_sigaction = falsify_frame,
				      .sa_flags = SA_SIGINFO | SA_ONSTACK},
		  NULL);
	raise(SIGUSR1);
}

static void test_signal_frames(void **state)
{
	const char *const reasons[] = {
		[OF_AVX] = cpu_xsave_size() > 832 ? "is in a signal handler" : NULL,
		[LARGER] = "is in a signal handler",
		[OTHER_SETS] = "is in a signal handler",
		[IN_TRAMPOLINE] = "in the dynamic loader",
	};

	for (falsified = AS_IT_IS; falsified < ARRAY_SIZE(reasons); falsified++)
		assert_verdict(start(enter_handler), reasons[falsified]);
}

/* What the frame of a trampoline holds. */
static struct fake_frame {
	uint64_t used, format;
	bool is_live, is_interrupted;
} fake;

static __attribute__((no_sanitize("address"))) void fake_trampoline_frame(void)
{
	static uint64_t link_map[6];
	volatile uint64_t words[2048] __attribute__((aligned(64))) = {0};
	volatile uint64_t *frame = words + 8;

	link_map[5] = (uint64_t)link_map;
	frame[-1] = binder.end - 1;
	frame[(binder.area_offset + 512) / 8] = fake.used;
	frame[(binder.area_offset + 512) / 8 + 1] = fake.format;
	frame[*size_word() / 8 + 3] = fake.is_live ? (uint64_t)link_map : 0;
	if (fake.is_interrupted)
		enter_handler();
	wait_for_ever();
}

static void test_trampoline_frames(void **state)
{
	const uint64_t compacted = UINT64_C(1) << 63;
	const struct {
		struct fake_frame frame;
		bool is_refused;
	} cases[] = {
		{{0x6, 0, true, false}, false},
		{{0xe6, 0, true, false}, true},
		{{0xe6, 0, true, true}, true},
		{{0xe6, 0, false, false}, false},
		{{0xe6, compacted | 0xe6, true, false}, false},
		{{0x6, compacted | 0xee, true, false}, true},
	};

	falsified = AS_IT_IS;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		fake = cases[i].frame;
		assert_verdict(start(fake_trampoline_frame),
			       cases[i].is_refused ? "in the dynamic loader" : NULL);
	}
}

static void test_places_of_threads(void **state)
{
	struct user_regs_struct regs;
	pid_t pid = start(wait_for_ever);

	assert_int_equal(thread_get_regs(pid, &regs), 0);
	regs.rip = binder.begin + 4;
	assert_int_equal(thread_set_regs(pid, &regs), 0);
	assert_verdict(pid, "in the dynamic loader");
	pid = start(wait_for_ever);
	assert_int_equal(thread_get_regs(pid, &regs), 0);
	regs.fs_base = 0;
	assert_int_equal(thread_set_regs(pid, &regs), 0);
	assert_verdict(pid, "is just starting");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_trampoline),
		cmocka_unit_test(test_other_xsave),
		cmocka_unit_test(test_no_xsave),
		cmocka_unit_test(test_frame_grows),
		cmocka_unit_test(test_least_signal_stack_grows),
		cmocka_unit_test(test_own_xsave),
		cmocka_unit_test(test_reader_of_frames),
		cmocka_unit_test(test_signal_frames),
		cmocka_unit_test(test_trampoline_frames),
		cmocka_unit_test(test_places_of_threads),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
