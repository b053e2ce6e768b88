/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Threads keep moving their own mappings with mremap(), to places that other threads have just
 * freed. Now and then one replaces a mapping by a copy, or forks a child that checks that thread's
 * pages. Each page holds its own number. On SIGUSR1 the threads check all pages, and the program
 * prints "good". It exits with 1 at the first wrong page.
 */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { THREADS = 8, AREAS = 8, PAGES = 384, PAGE_WORDS = 512, RARITY = 200 };
#define BYTES ((size_t)PAGES * PAGE_WORDS * sizeof(size_t))

static size_t *areas[THREADS * AREAS];
static atomic_uint asked = 1, answered;

static size_t *must(void *address)
{
	if (address != MAP_FAILED)
		return address;
	perror("cannot map memory");
	_exit(2);
}

static size_t mark_of(size_t **area, size_t page)
{
	return (size_t)(area - areas) * PAGES + page + 1;
}

static void check(size_t **area)
{
	for (size_t page = 0; page < PAGES; page++) {
		const size_t found = (*area)[page * PAGE_WORDS];

		if (found == mark_of(area, page))
			continue;
		dprintf(2, "page %zu holds %zu\n", mark_of(area, page), found);
		_exit(1);
	}
}

/* Doubles the mapping wherever there is room, and puts its pages into the upper half. */
static void shift(size_t **area)
{
	char *wide = (char *)must(mremap(*area, BYTES, 2 * BYTES, MREMAP_MAYMOVE));

	*area = must(mremap(wide, BYTES, BYTES, MREMAP_MAYMOVE | MREMAP_FIXED, wide + BYTES));
}

static size_t *map_area(void)
{
	return must(mmap(NULL, BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
}

static void replace(size_t **area)
{
	size_t *old = *area;

	*area = memcpy(map_area(), old, BYTES);
	munmap(old, BYTES);
}

static void check_in_child(size_t **own)
{
	const pid_t pid = fork();
	int status;

	for (size_t i = 0; pid == 0 && i < AREAS; i++)
		check(own + i);
	if (pid == 0)
		_exit(0);
	if (pid < 0 || waitpid(pid, &status, 0) < 0 || status != 0)
		_exit(1);
}

static void *run_thread(void *arg)
{
	size_t **own = arg;

	for (size_t **area = own; area < own + AREAS; area++) {
		*area = map_area();
		for (size_t page = 0; page < PAGES; page++)
			(*area)[page * PAGE_WORDS] = mark_of(area, page);
	}
	for (unsigned int done = 0, turn = 0;; turn++) {
		if (done < asked) {
			for (size_t i = 0; i < AREAS; i++)
				check(own + i);
			done++;
			answered++;
		}
		shift(own + turn % AREAS);
		if (arc4random_uniform(RARITY) == 0)
			replace(own + turn % AREAS);
		if (arc4random_uniform(RARITY) == 0)
			check_in_child(own);
		usleep(arc4random_uniform(8000));
	}
	return NULL;
}

int main(void)
{
	pthread_t thread;
	sigset_t signals;

	sigemptyset(&signals);
	sigaddset(&signals, SIGUSR1);
	pthread_sigmask(SIG_BLOCK, &signals, NULL);
	for (size_t i = 0; i < THREADS; i++)
		if (pthread_create(&thread, NULL, run_thread, areas + i * AREAS) != 0)
			return 2;
	for (int number;; asked++) {
		while (answered < asked * THREADS)
			usleep(5000);
		dprintf(1, "good\n");
		sigwait(&signals, &number);
	}
}
