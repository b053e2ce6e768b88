/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the threads of mosix-mfs and mosix-mfsd that nobody joins. */
#ifndef MOSIX_MFSFUSE_WIRE_START_THREAD_H
#define MOSIX_MFSFUSE_WIRE_START_THREAD_H

#include <pthread.h>

/* @stack_bytes 0 means the default size. Returns 0 or a negative errno. */
static inline int thread_start(void *(*fn)(void *arg), void *arg, size_t stack_bytes)
{
	pthread_attr_t attr;
	pthread_t thread;
	int r;

	pthread_attr_init(&attr);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	if (stack_bytes)
		pthread_attr_setstacksize(&attr, stack_bytes);
	r = pthread_create(&thread, &attr, fn, arg);
	pthread_attr_destroy(&attr);
	return -r;
}

#endif
