/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job for measuring moves. It fills MIB of memory with pages that neither repeat nor compress,
 * starts idle children, and then changes MB_PER_S of its pages, some in each millisecond. At
 * SIGTERM it checks all memory and prints the longest gap between two ticks in microseconds.
 *
 * usage: toy private|forked|threads|shared|memfd|dev-shm|system-v MIB MB_PER_S PROCESSES
 *
 * "forked" is private memory that the children inherit. "threads" adds idle threads to private
 * memory.
 */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <time.h>
#include <unistd.h>

#define PAGE_WORDS 512
#define THREADS 8

static volatile sig_atomic_t ended;

static void on_term(int sig)
{
	ended = 1;
}

static uint64_t now_ns(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return (uint64_t)t.tv_sec * 1000000000u + (uint64_t)t.tv_nsec;
}

/* Write number n adds one to the first word of page n % pages. */
static uint64_t word_after(size_t i, uint64_t writes, size_t pages)
{
	const uint64_t added = writes / pages + (i / PAGE_WORDS < writes % pages);

	return i * 0x9e3779b97f4a7c15u + (i % PAGE_WORDS ? 0 : added);
}

static void start_child(void)
{
	pid_t pid = fork();

	if (pid < 0)
		exit(1);
	if (pid > 0)
		return;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	for (;;)
		pause();
}

static void *idle(void *arg)
{
	while (!ended)
		pause();
	return NULL;
}

static void *map_memory(const char *kind, size_t size)
{
	const int prot = PROT_READ | PROT_WRITE;
	int fd = -1;

	if (strcmp(kind, "private") == 0 || strcmp(kind, "forked") == 0 ||
	    strcmp(kind, "threads") == 0)
		return mmap(NULL, size, prot, MAP_ANONYMOUS | MAP_PRIVATE, -1, 0);
	if (strcmp(kind, "shared") == 0)
		return mmap(NULL, size, prot, MAP_ANONYMOUS | MAP_SHARED, -1, 0);
	if (strcmp(kind, "system-v") == 0)
		return shmat(shmget(IPC_PRIVATE, size, 0600), NULL, 0);
	if (strcmp(kind, "memfd") == 0)
		fd = memfd_create("toy", 0);
	if (strcmp(kind, "dev-shm") == 0)
		fd = shm_open("toy", O_RDWR | O_CREAT | O_EXCL, 0600);
	if (ftruncate(fd, (off_t)size) < 0)
		return MAP_FAILED;
	return mmap(NULL, size, prot, MAP_SHARED, fd, 0);
}

int main(int argc, char **argv)
{
	uint64_t *mem, last, rate, gap = 0, writes = 0, due = 0;
	size_t pages;
	bool forked;

	if (argc != 5)
		return 2;
	pages = strtoul(argv[2], NULL, 10) * 256;
	rate = strtoul(argv[3], NULL, 10);
	forked = strcmp(argv[1], "forked") == 0;
	for (int i = 1; !forked && i < atoi(argv[4]); i++)
		start_child();
	mem = map_memory(argv[1], pages * PAGE_WORDS * sizeof(*mem));
	if (mem == MAP_FAILED)
		return 1;
	for (size_t i = 0; i < pages * PAGE_WORDS; i++)
		mem[i] = word_after(i, 0, pages);
	for (int i = 1; forked && i < atoi(argv[4]); i++)
		start_child();
	for (int i = 0; strcmp(argv[1], "threads") == 0 && i < THREADS; i++)
		if (pthread_create(&(pthread_t){0}, NULL, idle, NULL) != 0)
			return 1;
	signal(SIGTERM, on_term);
	puts("ready");
	fflush(stdout);
	last = now_ns();
	while (!ended) {
		uint64_t tick;

		usleep(1000);
		tick = now_ns() - last;
		last += tick;
		if (tick > gap)
			gap = tick;
		/* Do not catch up on the writes that were missed while the job was frozen. */
		due += rate * (tick < 5000000 ? tick : 5000000) / 1000;
		for (; writes < due / (PAGE_WORDS * sizeof(*mem)); writes++)
			mem[writes % pages * PAGE_WORDS]++;
	}
	for (size_t i = 0; i < pages * PAGE_WORDS; i++)
		if (mem[i] != word_after(i, writes, pages)) {
			printf("memory differs at word %zu\n", i);
			return 1;
		}
	printf("gap %llu us\n", (unsigned long long)(gap / 1000));
	return 0;
}
