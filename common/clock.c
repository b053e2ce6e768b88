/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads the clocks; see clock.h. */
#include "common/clock.h"

#define NSEC_PER_SEC 1000000000

int64_t clock_read_nsec(clockid_t clock)
{
	struct timespec t;

	return clock_gettime(clock, &t) < 0 ? 0 : (int64_t)t.tv_sec * NSEC_PER_SEC + t.tv_nsec;
}

uint64_t clock_cpu_usec(pid_t pid)
{
	clockid_t clock;

	if (pid <= 0 || clock_getcpuclockid(pid, &clock) != 0)
		return 0;
	return (uint64_t)clock_read_nsec(clock) / 1000;
}

int64_t clock_nsec(void)
{
	return clock_read_nsec(CLOCK_MONOTONIC);
}

int64_t clock_usec(void)
{
	return clock_nsec() / 1000;
}

int64_t clock_ms(void)
{
	return clock_nsec() / 1000000;
}

struct timespec clock_deadline(int64_t ms)
{
	const int64_t nsec = clock_nsec() + ms * 1000000;

	return (struct timespec){.tv_sec = nsec / NSEC_PER_SEC, .tv_nsec = nsec % NSEC_PER_SEC};
}
