/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * grow FILE: a job that allocates as many MiB as the number in FILE says, and more when the number
 * grows. Prints its size after each growth. At SIGTERM it verifies its memory and prints "all
 * right".
 */
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#define WORDS (1048576 / sizeof(uint64_t)) /* in a MiB */
#define MOST 4096

static volatile sig_atomic_t ended;
static uint64_t *memory[MOST];

static void on_term(int sig)
{
	ended = 1;
}

static uint64_t word(size_t mib, size_t i)
{
	return (mib * WORDS + i) * 0x9e3779b97f4a7c15u;
}

static size_t read_wanted_mib(const char *path)
{
	size_t mib = 0;
	FILE *f = fopen(path, "re");

	if (f) {
		if (fscanf(f, "%zu", &mib) != 1)
			mib = 0;
		fclose(f);
	}
	return mib < MOST ? mib : MOST;
}

static void allocate_mib(size_t mib)
{
	memory[mib] = malloc(WORDS * sizeof(uint64_t));
	if (!memory[mib])
		exit(3);
	for (size_t i = 0; i < WORDS; i++)
		memory[mib][i] = word(mib, i);
}

int main(int argc, char **argv)
{
	const struct timespec pause = {.tv_nsec = 100 * 1000 * 1000};
	size_t have = 0;

	if (argc != 2)
		return 2;
	signal(SIGTERM, on_term);
	while (!ended) {
		size_t want = read_wanted_mib(argv[1]), before = have;

		while (have < want && !ended)
			allocate_mib(have++);
		if (have > before && (printf("%zu MiB\n", have) < 0 || fflush(stdout) != 0))
			return 4;
		nanosleep(&pause, NULL);
	}
	for (size_t k = 0; k < have; k++)
		for (size_t i = 0; i < WORDS; i++)
			if (memory[k][i] != word(k, i))
				return 1;
	printf("all right\n");
	return 0;
}
