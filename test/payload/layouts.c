/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Five processes each fill mappings of many kinds at fixed addresses. They are the first, its child
 * and grandchild, an orphan in the session of that child, and one without huge pages. On SIGUSR2
 * each checks its memory and prints "good". On SIGUSR1 it also resizes a mapping that had a guard,
 * and exits. A wrong page makes it print "bad".
 */
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE 4096
#define PAGE_WORDS (PAGE / sizeof(uint64_t))
#define MIB ((size_t)1 << 20)
#define BASE (UINT64_C(1) << 40)
#define SPACING (UINT64_C(1) << 32)

enum { DENSE, SPARSE, SMALL, ADVISED, UNFORKED, WIPED, LOCKED, READ_ONLY, GUARDED, KINDS };

static const struct kind {
	size_t bytes, stride; /* one page in @stride has contents */
	int flags, advice;
} kinds[KINDS] = {
	[DENSE] = {16 * MIB, 1, 0, MADV_NORMAL},
	[SPARSE] = {64 * MIB, 16, MAP_NORESERVE, MADV_NORMAL},
	[SMALL] = {4 * MIB, 1, 0, MADV_NOHUGEPAGE},
	[ADVISED] = {4 * MIB, 1, 0, MADV_HUGEPAGE},
	[UNFORKED] = {4 * MIB, 1, 0, MADV_DONTFORK},
	[WIPED] = {2 * MIB, 1, 0, MADV_WIPEONFORK},
	[LOCKED] = {4 * MIB, 1, MAP_LOCKED, MADV_NORMAL},
	[READ_ONLY] = {2 * MIB, 1, 0, MADV_DONTDUMP},
	[GUARDED] = {4 * MIB, 1, 0, MADV_NORMAL},
};

static void must(int is_done, const char *what)
{
	if (is_done)
		return;
	perror(what);
	dprintf(1, "bad\n");
	_exit(1);
}

/* No mapping begins at a huge page. */
static uint64_t *start_of(size_t kind)
{
	return (uint64_t *)(uintptr_t)(BASE + kind * SPACING + (kind + 1) * PAGE);
}

static uint64_t word_at(size_t kind, size_t word, pid_t pid)
{
	return ((word * KINDS + kind) * 65536 + (uint64_t)pid) * 0x9e3779b97f4a7c15U;
}

static void fill(size_t kind, pid_t pid)
{
	const struct kind *k = &kinds[kind];
	const size_t bytes = k->bytes + (kind == GUARDED ? PAGE : 0);
	uint64_t *words = mmap(start_of(kind), bytes, PROT_READ | PROT_WRITE,
			       MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED_NOREPLACE | k->flags, -1, 0);

	must(words != MAP_FAILED, "mmap");
	(void)madvise(words, bytes, k->advice); /* the kernel may have no huge pages */
	for (size_t page = 0; page < k->bytes / PAGE; page += k->stride)
		for (size_t i = page * PAGE_WORDS; i < (page + 1) * PAGE_WORDS; i++)
			words[i] = word_at(kind, i, pid);
	if (kind == READ_ONLY)
		must(mprotect(words, bytes, PROT_READ) == 0, "mprotect");
	if (kind == GUARDED)
		must(mprotect((char *)words + k->bytes, PAGE, PROT_NONE) == 0, "mprotect");
}

static void check(size_t kind, const uint64_t *words, pid_t pid)
{
	const struct kind *k = &kinds[kind];

	for (size_t i = 0; i < k->bytes / sizeof(*words); i++)
		must(words[i] == (i / PAGE_WORDS % k->stride ? 0 : word_at(kind, i, pid)), "word");
}

/* mremap() fails unless the kernel has joined the guard to the rest again. */
static void grow_guarded(pid_t pid)
{
	const size_t bytes = kinds[GUARDED].bytes + PAGE;
	const uint64_t *words;

	must(mprotect(start_of(GUARDED), bytes, PROT_READ | PROT_WRITE) == 0, "mprotect");
	words = mremap(start_of(GUARDED), bytes, 2 * bytes, MREMAP_MAYMOVE);
	must(words != MAP_FAILED, "mremap");
	check(GUARDED, words, pid);
}

static void start_others(void)
{
	if (fork() == 0) {
		must(prctl(PR_SET_THP_DISABLE, 1L, 0L, 0L, 0L) == 0, "prctl");
		prctl(PR_SET_NAME, "layouts-small");
		return;
	}
	if (fork() != 0)
		return;
	setsid();
	if (fork() == 0) {
		if (fork() != 0)
			_exit(0);
		prctl(PR_SET_NAME, "layouts-orphan");
		return;
	}
	wait(NULL);
	must(fork() >= 0, "fork");
}

int main(void)
{
	sigset_t signals;
	int number = 0;
	pid_t pid;

	sigemptyset(&signals);
	sigaddset(&signals, SIGUSR1);
	sigaddset(&signals, SIGUSR2);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	start_others();
	pid = getpid();
	for (size_t kind = 0; kind < KINDS; kind++)
		fill(kind, pid);
	while (number != SIGUSR1) {
		dprintf(1, "good\n");
		sigwait(&signals, &number);
		for (size_t kind = 0; kind < KINDS; kind++)
			check(kind, start_of(kind), pid);
	}
	grow_guarded(pid);
	dprintf(1, "good\n");
	while (wait(NULL) > 0)
		;
	return 0;
}
