/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures the wall-clock time of several commands for test/bench/start. The commands take turns,
 * so that noise affects all alike.
 *
 *	runtimes [-j N] COUNT -- COMMAND ARG… -- COMMAND ARG… …
 *
 * Prints for each command the median, 10th and 90th percentile in milliseconds. With -j, N
 * instances of one command run at a time, as under make -j, and a further column shows the total
 * time divided by COUNT: the cost of one more run. Exits with status 1 if a command fails.
 */
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define COMMANDS_MAX 16
#define AT_ONCE_MAX 256

extern char **environ;

static double now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static int compare_doubles(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return x < y ? -1 : x > y;
}

struct run {
	pid_t pid;
	double start;
};

static void start_run(struct run *r, char **argv)
{
	posix_spawn_file_actions_t null_stdio;

	posix_spawn_file_actions_init(&null_stdio);
	posix_spawn_file_actions_addopen(&null_stdio, 0, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_addopen(&null_stdio, 1, "/dev/null", O_WRONLY, 0);
	r->start = now_ms();
	if (posix_spawnp(&r->pid, argv[0], &null_stdio, NULL, argv, environ)) {
		fprintf(stderr, "runtimes: cannot start %s\n", argv[0]);
		exit(1);
	}
	posix_spawn_file_actions_destroy(&null_stdio);
}

/* Waits for one of @runs to exit. Returns its run time in ms, and its index in @ret_which. */
static double wait_for_run(struct run *runs, int n, char **argv, int *ret_which)
{
	int status;
	pid_t pid = wait(&status);
	double now = now_ms();

	for (int i = 0; i < n; i++)
		if (pid > 0 && runs[i].pid == pid && status == 0) {
			*ret_which = i;
			runs[i].pid = 0;
			return now - runs[i].start;
		}
	fprintf(stderr, "runtimes: %s failed\n", argv[0]);
	exit(1);
}

static double run_once(char **argv)
{
	struct run r;
	int which;

	start_run(&r, argv);
	return wait_for_run(&r, 1, argv, &which);
}

/*
 * Runs the command @count times, @at_once at a time, and stores the run times in @times. Returns
 * the total time divided by @count.
 */
static double run_many(char **argv, int count, int at_once, double *times)
{
	struct run runs[AT_ONCE_MAX] = {{0}};
	double begun = now_ms();
	int started = 0, ended = 0, slot = 0;

	for (; started < at_once && started < count; started++)
		start_run(&runs[started], argv);
	while (ended < count) {
		times[ended++] = wait_for_run(runs, at_once, argv, &slot);
		if (started++ < count)
			start_run(&runs[slot], argv);
	}
	return (now_ms() - begun) / count;
}

static void report(double *times, int count, double each, char **argv)
{
	qsort(times, (size_t)count, sizeof(*times), compare_doubles);
	printf("%8.2f %8.2f %8.2f ", times[count / 2], times[count / 10], times[count * 9 / 10]);
	if (each > 0)
		printf("%8.2f ", each);
	for (; *argv; argv++)
		printf(" %s", *argv);
	printf("\n");
}

int main(int argc, char **argv)
{
	char **commands[COMMANDS_MAX];
	double *times[COMMANDS_MAX], each[COMMANDS_MAX] = {0};
	int n = 0, at_once = 0, count;

	if (argc > 3 && !strcmp(argv[1], "-j")) {
		at_once = atoi(argv[2]);
		argc -= 2;
		argv += 2;
	}
	count = argc > 1 ? atoi(argv[1]) : 0;
	for (int i = 2; i < argc && n < COMMANDS_MAX; i++) {
		if (strcmp(argv[i], "--") != 0)
			continue;
		argv[i] = NULL;
		commands[n++] = &argv[i + 1];
	}
	if (count < 1 || n == 0 || at_once < 0 || at_once > AT_ONCE_MAX) {
		fprintf(stderr,
			"usage: runtimes [-j N] COUNT -- COMMAND ARG... [-- COMMAND ARG...]...\n");
		return 2;
	}
	for (int k = 0; k < n; k++)
		times[k] = calloc((size_t)count, sizeof(double));
	for (int k = 0; k < n; k++)
		run_once(commands[k]); /* warm up */
	for (int i = 0; i < count && !at_once; i++)
		for (int k = 0; k < n; k++)
			times[k][i] = run_once(commands[k]);
	for (int k = 0; k < n && at_once; k++)
		each[k] = run_many(commands[k], count, at_once, times[k]);
	printf("%8s %8s %8s %s command (milliseconds, %d runs ", "median", "p10", "p90",
	       at_once ? "    each " : "", count);
	if (at_once)
		printf("of each, %d at a time)\n", at_once);
	else
		printf("in turns)\n");
	for (int k = 0; k < n; k++)
		report(times[k], count, each[k], commands[k]);
	return 0;
}
