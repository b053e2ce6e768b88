/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the threads that wait for a disk in place of the loop. */
#ifndef MOSIX_DAEMON_BASE_STORAGE_THREAD_H
#define MOSIX_DAEMON_BASE_STORAGE_THREAD_H

#include <pthread.h>
#include <signal.h>

/* The thread blocks all signals, because the loop handles them. Returns 0 or a negative errno. */
static inline int thread_start(pthread_t *ret, void *(*run)(void *arg), void *arg)
{
	sigset_t all, before;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = -pthread_create(ret, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return r;
}

#endif
