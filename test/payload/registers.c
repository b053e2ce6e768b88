/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * usage: registers [small-stack | own-xsave | wide-frame]
 *
 * Keeps patterns in the AVX registers until the file "go" appears, and prints "right" if nothing
 * was damaged. One thread compares its pattern while signals interrupt it. Another waits inside a
 * handler, so that its pattern lies in a signal frame; only with "wide-frame" does that pattern
 * need more than SSE. At the end the main thread calls a library function for the first time, for
 * which ld.so saves the registers on the stack.
 *
 * The argument adds something that keeps the program from a CPU with more registers.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#define GUARD_WORDS 512
#define TICK_USEC 20000

static const unsigned long pattern[4] = {0x1111, 0x2222, 0x3333, 0x4444};
static unsigned long frame_pattern[4] = {0x5555, 0x6666};
static atomic_int may_end, is_in_handler, signals, damages;

static void note(const char *what, int is_damaged)
{
	if (!is_damaged)
		return;
	damages++;
	printf("damaged: %s\n", what);
}

static void on_tick(int sig)
{
	__asm__ volatile("vpcmpeqd %%ymm9, %%ymm9, %%ymm9" ::: "xmm9");
	signals++;
}

static void wait_in_handler(int sig)
{
	is_in_handler = 1;
	while (!may_end)
		syscall(SYS_poll, NULL, 0, TICK_USEC / 1000);
	on_tick(sig);
}

/* Sends @sig to this thread while @kept is in a register. */
static void keep_across_signal(int sig, const unsigned long kept[4], const char *what)
{
	const long pid = getpid(), tid = syscall(SYS_gettid);
	unsigned long after[4];
	long call = SYS_tgkill;

	__asm__ volatile("vzeroupper; vmovdqu (%2), %%ymm9; syscall; vmovdqu %%ymm9, %1"
			 : "+a"(call), "=m"(after)
			 : "r"(kept), "D"(pid), "S"(tid), "d"(sig)
			 : "rcx", "r11", "xmm9", "memory");
	note(what, memcmp(after, kept, sizeof(after)) != 0);
}

static void keep_while_asleep(void)
{
	unsigned long after[4];
	long call = SYS_poll;

	__asm__ volatile("vmovdqu %2, %%ymm9; syscall; vmovdqu %%ymm9, %1"
			 : "+a"(call), "=m"(after)
			 : "m"(pattern), "D"(0), "S"(0), "d"(TICK_USEC / 1000)
			 : "rcx", "r11", "xmm9", "memory");
	note("a register", memcmp(after, pattern, sizeof(after)) != 0);
}

static void set_signal_stack(size_t size)
{
	if (sigaltstack(&(stack_t){.ss_sp = malloc(size), .ss_size = size}, NULL) < 0)
		abort();
}

static void *tick(void *unused)
{
	set_signal_stack(32768);
	while (!may_end) {
		keep_while_asleep();
		keep_across_signal(SIGUSR1, pattern, "a register, by a signal");
	}
	return NULL;
}

static void *linger(void *unused)
{
	keep_across_signal(SIGUSR2, frame_pattern, "a register in a signal frame");
	return NULL;
}

/* The other cases must not have these bytes in their code. */
static void make_own_xsave(void)
{
	/* xor %edx, %edx; xsave (%rdi); ret */
	static volatile unsigned char bytes[] = {0x31, 0xd2, 0x0f, 0xae, 0x27, 0xc3};
	/* NOLINTNEXTLINE(clang-analyzer-security.MmapWriteExec): as a JIT compiler does */
	unsigned char *code = mmap(NULL, 4096, PROT_READ | PROT_WRITE | PROT_EXEC,
				   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (code == MAP_FAILED)
		abort();
	for (size_t i = 0; i < sizeof(bytes); i++)
		code[i] = bytes[i];
}

static __attribute__((noinline)) void bind_function(void)
{
	volatile unsigned long words[GUARD_WORDS];
	int is_damaged = 0;

	for (unsigned long i = 0; i < GUARD_WORDS; i++)
		words[i] = ~i;
	(void)getppid();
	for (unsigned long i = 0; i < GUARD_WORDS; i++)
		is_damaged |= words[i] != ~i;
	note("the stack", is_damaged);
}

int main(int argc, char **argv)
{
	pthread_t ticker, lingerer;

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc > 1 && strcmp(argv[1], "small-stack") == 0)
		set_signal_stack(4096);
	if (argc > 1 && strcmp(argv[1], "own-xsave") == 0)
		make_own_xsave();
	if (argc > 1 && strcmp(argv[1], "wide-frame") == 0)
		frame_pattern[3] = 0x8888;
	sigaction(SIGUSR1, &(struct sigaction){.sa_handler = on_tick, .sa_flags = SA_ONSTACK},
		  NULL);
	sigaction(SIGUSR2, &(struct sigaction){.sa_handler = wait_in_handler}, NULL);
	if (pthread_create(&ticker, NULL, tick, NULL) ||
	    pthread_create(&lingerer, NULL, linger, NULL))
		abort();
	while (!is_in_handler || !signals)
		usleep(TICK_USEC);
	puts("waits");
	while (access("go", F_OK) < 0)
		usleep(5 * TICK_USEC);
	bind_function();
	for (const int before = signals; signals == before;)
		usleep(TICK_USEC);
	may_end = 1;
	pthread_join(ticker, NULL);
	pthread_join(lingerer, NULL);
	printf("least signal stack: %ld\n", sysconf(_SC_MINSIGSTKSZ));
	puts(damages ? "wrong" : "right");
	return damages != 0;
}
