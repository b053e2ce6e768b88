/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A tree of processes that share MIB of memory since their forks, and differ in every way. Each
 * knows what its pages must hold. With CHANGES, each also changes so many pages in a tick, and some
 * start short-lived children. With "alone", there are no children at first.
 *
 * Signals to the first process: at SIGUSR2 all processes check their memory. SIGHUP starts one more
 * child, or ends it. Both then print "bad N". SIGUSR1 does as SIGUSR2, and ends the program.
 * SIGALRM does as SIGUSR2, after each process has changed the attributes of some of its memory.
 *
 * usage: [GUARD=1] forked MIB CHANGES [alone]
 */
#include <err.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE 4096ul
#define WORDS (PAGE / sizeof(uint64_t))
#define TICK_US 20000
#define WORKERS 8
#define PARTS 64
#define GUARD_INSTALL 102  /* MADV_GUARD_INSTALL of Linux 6.13 */
#define GUARDED UINT32_MAX /* in place of a seed */

static struct {
	atomic_uint processes, request, answers, bad, seed, alters;
} *board;

static uint64_t *memory;
static uint32_t *seeds;         /* of each page's contents; 0 for zeros */
static size_t part, first, end; /* in pages: a part of the memory; what this process has mapped */
static unsigned int changes, random_state;
static volatile sig_atomic_t caught;

static void on_signal(int sig)
{
	caught = sig;
}

static uint64_t word_of(size_t page, size_t i)
{
	return seeds[page] * 0x9e3779b97f4a7c15u * (2 * i + 1);
}

static void fill(size_t from, size_t count)
{
	for (size_t page = from; page < from + count; page++) {
		seeds[page] = ++board->seed;
		for (size_t i = 0; i < WORDS; i++)
			memory[page * WORDS + i] = word_of(page, i);
	}
}

static void drop(size_t from, size_t count)
{
	madvise(&memory[from * WORDS], count * PAGE, MADV_DONTNEED);
	for (size_t page = from; page < from + count; page++)
		seeds[page] = 0;
}

static void check(size_t from, size_t count)
{
	for (size_t page = from; page < from + count; page++) {
		if (seeds[page] == GUARDED) {
			board->bad += madvise(&memory[page * WORDS], PAGE, MADV_POPULATE_READ) == 0;
			continue;
		}
		for (size_t i = 0; i < WORDS; i++)
			if (memory[page * WORDS + i] != word_of(page, i) && board->bad++ == 0)
				warnx("process %d: word %zu of page %zu differs", getpid(), i,
				      page);
	}
}

static void *part_at(size_t number)
{
	return &memory[number * part * WORDS];
}

static void alter(void)
{
	const size_t len = 2 * part * PAGE;

	if (madvise(&memory[first * WORDS], (end - first) * PAGE, MADV_DONTDUMP) < 0 ||
	    madvise(part_at(10), len, MADV_DONTFORK) < 0 ||
	    madvise(part_at(12), len, MADV_WIPEONFORK) < 0 ||
	    mprotect(part_at(14), len, PROT_READ) < 0 || mlock(part_at(16), PAGE) < 0 ||
	    madvise(part_at(18), len, MADV_FREE) < 0 ||
	    mremap(part_at(24), len, len, MREMAP_MAYMOVE | MREMAP_FIXED | MREMAP_DONTUNMAP,
		   part_at(28)) == MAP_FAILED)
		err(1, "alter");
	fill(18 * part, 2 * part);
	memcpy(&seeds[28 * part], &seeds[24 * part], 2 * part * sizeof(*seeds));
	memset(&seeds[24 * part], 0, 2 * part * sizeof(*seeds));
	if (getenv("GUARD") && madvise(part_at(9), PAGE, GUARD_INSTALL) == 0)
		seeds[9 * part] = GUARDED;
}

static void resize(size_t new_end)
{
	if (mremap(memory, end * PAGE, new_end * PAGE, 0) == MAP_FAILED)
		err(1, "mremap");
	end = new_end;
}

static void tick(void)
{
	for (unsigned int i = 0; i < changes; i++) {
		const size_t page = first + (size_t)rand_r(&random_state) % (end - first);

		check(page, 1);
		if (rand_r(&random_state) % 4)
			fill(page, 1);
		else
			drop(page, 1);
	}
	usleep(TICK_US);
}

static pid_t start_child(void)
{
	const pid_t pid = fork();

	if (pid < 0)
		err(1, "fork");
	if (pid == 0)
		prctl(PR_SET_PDEATHSIG, SIGKILL);
	random_state = ++board->seed;
	return pid;
}

static void replace_short_child(void)
{
	int status = 0;

	if (waitpid(-1, &status, WNOHANG) == 0)
		return;
	board->bad += status != 0;
	if (start_child())
		return;
	while (rand_r(&random_state) % 40)
		tick();
	check(first, end - first);
	_exit(0);
}

static void serve(bool forks)
{
	unsigned int answered = board->request;

	board->processes++;
	for (;;) {
		tick();
		if (forks && changes)
			replace_short_child();
		if (answered == board->request)
			continue;
		answered++;
		if (board->alters)
			alter();
		check(first, end - first);
		board->answers++;
	}
}

static void run_worker(size_t number)
{
	fill(number * part, part / 2);
	drop(number * part + part / 2, part / 4);
	switch (number) {
	case 0:
		resize(end - part);
		break;
	case 1:
		resize(end + 2 * part);
		fill(end - part, part);
		break;
	case 2:
		first = part;
		munmap(memory, first * PAGE);
		break;
	case 3:
		mprotect(&memory[end / 2 * WORDS], end / 2 * PAGE, PROT_READ);
		changes = 0;
		break;
	case 4: /* shares other contents with a child of its own */
		fill(20 * part, 8 * part);
		if (!start_child())
			drop(20 * part, 3);
		break;
	default:
		break;
	}
	serve(number > 5);
}

static void start_workers(void)
{
	for (size_t i = 0; i < WORKERS; i++)
		if (!start_child())
			run_worker(i);
	fill(40 * part, 8 * part);
	drop(50 * part, part / 4);
	resize(end + part);
	fill(end - part, part);
	while (board->processes < WORKERS + 1)
		tick();
}

static void toggle_child(void)
{
	const unsigned int before = board->processes;
	static pid_t child;

	if (child) {
		kill(child, SIGKILL);
		waitpid(child, NULL, 0);
		child = 0;
		board->processes--;
		fill(0, part);
		return;
	}
	child = start_child();
	if (!child)
		serve(false);
	while (board->processes == before)
		tick();
}

static void check_all(void)
{
	board->answers = 0;
	board->request++;
	check(first, end - first);
	while (board->answers < board->processes)
		usleep(TICK_US);
	printf("bad %u\n", board->bad);
	fflush(stdout);
}

int main(int argc, char **argv)
{
	const int prot = PROT_READ | PROT_WRITE;

	if (argc < 3)
		return 2;
	end = (strtoul(argv[1], NULL, 10) << 20) / PAGE;
	changes = (unsigned int)strtoul(argv[2], NULL, 10);
	part = end / PARTS;
	seeds = calloc(2 * end, sizeof(*seeds));
	board = mmap(NULL, PAGE, prot, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	/* At this address it has room to grow. */
	memory = mmap((void *)(1ul << 40), end * PAGE, prot, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (!seeds || board == MAP_FAILED || memory == MAP_FAILED)
		err(1, "memory");
	madvise(memory, end * PAGE, MADV_NOHUGEPAGE);
	fill(0, end);
	signal(SIGUSR1, on_signal);
	signal(SIGUSR2, on_signal);
	signal(SIGHUP, on_signal);
	signal(SIGALRM, on_signal);
	if (argc == 3)
		start_workers();
	check_all();
	for (int sig = 0; sig != SIGUSR1;) {
		while (!caught)
			tick();
		sig = caught;
		caught = 0;
		if (sig == SIGHUP)
			toggle_child();
		board->alters = sig == SIGALRM;
		if (board->alters)
			alter();
		check_all();
	}
	return board->bad != 0;
}
