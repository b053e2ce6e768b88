/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A lock that its scope releases: `LOCK_SCOPE(&table_lock);` takes the mutex, and every way out of
 * the enclosing block gives it back. The value of a return statement is computed under the lock.
 *
 * Cleanups run in reverse order. So declare a variable before LOCK_SCOPE() if its cleanup must run
 * without the lock.
 */
#ifndef MOSIX_COMMON_SCOPE_LOCK_H
#define MOSIX_COMMON_SCOPE_LOCK_H

#include <pthread.h>

#include "common/cleanup.h"

static inline pthread_mutex_t *scope_lock(pthread_mutex_t *mutex)
{
	pthread_mutex_lock(mutex);
	return mutex;
}

static inline void scope_unlock(pthread_mutex_t *const *mutex)
{
	pthread_mutex_unlock(*mutex);
}

#define LOCK_SCOPE(mutex) \
	_cleanup_(scope_unlock) pthread_mutex_t *const SCOPE_NAME(__LINE__) = scope_lock(mutex)

/* The second macro lets __LINE__ expand first. */
#define SCOPE_NAME(line) SCOPE_NAME_AT(line)
#define SCOPE_NAME_AT(line) held_since_line_##line

#endif
