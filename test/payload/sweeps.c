/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * sweeps MIB ROUNDS [CHILDREN]: a job that needs all its memory all the time. It fills MIB, and
 * then checks and changes each page in every round. Prints "full", and at last "right". With 0
 * rounds it waits for the file "go" and makes one; so many idle CHILDREN share its memory
 * meanwhile. With the variable SHARED, that is shared memory.
 */
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

struct page {
	uint64_t stamp;
	char rest[4096 - sizeof(uint64_t)];
};

static void await_go(void)
{
	while (access("go", F_OK) < 0)
		sleep(1);
}

static uint64_t argument(int argc, char **argv, int n)
{
	return n < argc ? strtoull(argv[n], NULL, 10) : 0;
}

int main(int argc, char **argv)
{
	const uint64_t count = argument(argc, argv, 1) * 256, rounds = argument(argc, argv, 2);
	static volatile struct page *pages;

	pages = mmap(NULL, (count + 1) * sizeof(*pages), PROT_READ | PROT_WRITE,
		     MAP_ANONYMOUS | (getenv("SHARED") ? MAP_SHARED : MAP_PRIVATE), -1, 0);
	if (pages == MAP_FAILED)
		return 2;
	for (uint64_t i = 0; i < count; i++)
		pages[i].stamp = ~i;
	for (uint64_t n = argument(argc, argv, 3); n > 0; n--) {
		if (fork() == 0) {
			await_go();
			_exit(0);
		}
	}
	puts("full");
	fflush(stdout);
	if (!rounds)
		await_go();
	for (uint64_t round = 0; round < rounds || round == 0; round++) {
		for (uint64_t i = 0; i < count; i++) {
			if (pages[i].stamp != ~i + round)
				return 1;
			pages[i].stamp = ~i + round + 1;
		}
	}
	puts("right");
	return 0;
}
