/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements watchdog_sleep.h. */
#include "mfsfuse/client/base/watchdog_sleep.h"

#include <errno.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#define TICK_MS 100

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `kicked` */
static pthread_cond_t cond = PTHREAD_COND_INITIALIZER;
static bool kicked;

void watchdog_kick(void)
{
	LOCK_SCOPE(&lock);
	kicked = true;
	pthread_cond_signal(&cond);
}

void watchdog_sleep(bool tick)
{
	const struct timespec t = clock_deadline(TICK_MS);

	LOCK_SCOPE(&lock);
	while (!kicked) {
		if (!tick)
			pthread_cond_wait(&cond, &lock);
		else if (pthread_cond_clockwait(&cond, &lock, CLOCK_MONOTONIC, &t) == ETIMEDOUT)
			break;
	}
	kicked = false;
}
