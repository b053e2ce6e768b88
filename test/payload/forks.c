/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job that writes its memory constantly and forks short-lived children. Pages that a live move
 * skips while a child shares them must still be sent after the child has exited.
 *
 * usage: forks MIB SECONDS      prints "bad N"; exit status 0 if N is 0
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define WORDS 512u /* per page */
#define WRITES 3000
#define REST 300 /* writes between two short sleeps */

static uint64_t *mem; /* the first word of each page holds its version and number */
static uint32_t *version;
static unsigned int bad;

static uint64_t next_random(uint64_t *x)
{
	*x ^= *x << 13;
	*x ^= *x >> 7;
	return *x ^= *x << 17;
}

static bool is_right(size_t page)
{
	return mem[page * WORDS] == ((uint64_t)version[page] << 32 | page);
}

static void write_pages(size_t pages, uint64_t *x)
{
	for (int i = 0; i < WRITES; i++) {
		size_t page = next_random(x) % pages;

		bad += !is_right(page);
		mem[page * WORDS] = (uint64_t)++version[page] << 32 | page;
		if (i % REST == 0)
			usleep(1000);
	}
}

int main(int argc, char **argv)
{
	size_t pages = argc == 3 ? strtoul(argv[1], NULL, 10) * 256 : 0;
	time_t end = time(NULL) + (argc == 3 ? atoi(argv[2]) : 0);
	uint64_t x = 88172645463325252u;

	mem = calloc(pages, WORDS * sizeof(*mem));
	version = calloc(pages, sizeof(*version));
	if (!pages || !mem || !version)
		return 2;
	for (size_t i = 0; i < pages; i++)
		mem[i * WORDS] = i;
	while (time(NULL) < end) {
		if (fork() == 0) {
			usleep((useconds_t)(next_random(&x) % 60000));
			_exit(0);
		}
		write_pages(pages, &x);
		wait(NULL);
		usleep((useconds_t)(next_random(&x) % 50000));
	}
	for (size_t i = 0; i < pages; i++)
		bad += !is_right(i);
	printf("bad %u\n", bad);
	return bad > 0;
}
