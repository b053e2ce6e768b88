/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the rounds of a sweeper; see sweeper.h. */
#include "mfsfuse/client/sealed/sweeper.h"

#include <poll.h>
#include <sys/param.h>

#include "common/clock.h"
#include "mfsfuse/wire/start_thread.h"

#define REST_MS 5
#define REST_MS_MAX 2000
#define CPU_SHARE 20 /* a round is followed by so many times its CPU time of rest */

static void *sweeper_thread(void *arg)
{
	struct sweeper *s = arg;

	for (;;) {
		const int64_t before = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
		const bool again = s->sweep();
		const int64_t nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - before;
		const struct timespec next = clock_deadline(s->pause_ms);

		(void)poll(NULL, 0, REST_MS + (int)MIN(nsec * CPU_SHARE / 1000000, REST_MS_MAX));
		if (again)
			(void)sem_clockwait(&s->wanted, CLOCK_MONOTONIC, &next);
		else
			(void)sem_wait(&s->wanted);
		while (sem_trywait(&s->wanted) == 0)
			;
	}
	return NULL;
}

int sweeper_start(struct sweeper *s)
{
	sem_init(&s->wanted, 0, 0);
	return thread_start(sweeper_thread, s, 0);
}

void sweeper_wake(struct sweeper *s)
{
	(void)sem_post(&s->wanted);
}
