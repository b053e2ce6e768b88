/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads CLOCK_MONOTONIC; see clock.h. */
#include "common/clock.h"

#include <time.h>

int64_t clock_usec(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t)t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

int64_t clock_ms(void)
{
	return clock_usec() / 1000;
}
