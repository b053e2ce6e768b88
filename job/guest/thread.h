/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The guest forks, so its threads must take no lock and allocate nothing. */
#ifndef MOSIX_JOB_GUEST_THREAD_H
#define MOSIX_JOB_GUEST_THREAD_H

#include <pthread.h>

/* Starts a detached thread that takes no signals. @ret may be NULL. Returns 0 or -errno. */
int thread_start(void (*run)(void *arg), void *arg, pthread_t *ret);

#endif
