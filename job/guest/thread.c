/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the guest's lasting threads; see thread.h. */
#include "job/guest/thread.h"

#include <errno.h>
#include <semaphore.h>
#include <signal.h>
#include <unistd.h>

static struct {
	void (*run)(void *arg);
	sem_t runs;
} starting;

static void *enter(void *arg)
{
	void (*const run)(void *) = starting.run;

	sem_post(&starting.runs);
	run(arg);
	return nullptr;
}

int thread_start(void (*run)(void *arg), void *arg, pthread_t *ret)
{
	sigset_t all, before;
	pthread_t thread;
	int error;

	starting.run = run;
	sem_init(&starting.runs, 0, 0);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&thread, nullptr, enter, arg);
	pthread_sigmask(SIG_SETMASK, &before, nullptr);
	if (error)
		return -error;
	pthread_detach(thread);
	/* In a child of clone3(), glibc's setuid() waits for ever for a thread that had not run. */
	(void)TEMP_FAILURE_RETRY(sem_wait(&starting.runs));
	if (ret)
		*ret = thread;
	return 0;
}
