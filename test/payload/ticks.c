/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job with a SIGEV_THREAD timer that fires ten times a second. Twice a second it prints the
 * number of ticks since the previous line, until the file "end" exists.
 */
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

static atomic_int ticks;

static void tick(union sigval unused)
{
	ticks++;
}

int main(void)
{
	struct sigevent how = {.sigev_notify = SIGEV_THREAD, .sigev_notify_function = tick};
	struct itimerspec each = {{0, 100000000}, {0, 100000000}};
	timer_t timer;

	if (timer_create(CLOCK_MONOTONIC, &how, &timer) || timer_settime(timer, 0, &each, NULL))
		return 1;
	while (access("end", F_OK) != 0) {
		printf("%d\n", atomic_exchange(&ticks, 0));
		fflush(stdout);
		usleep(500000);
	}
	return 0;
}
