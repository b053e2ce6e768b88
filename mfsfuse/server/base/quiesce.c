/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements quiesce.h. */
#include "mfsfuse/server/base/quiesce.h"

#include "common/scope_lock.h"
#include "mfsfuse/wire/wire.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects `closed` and `running` */
static pthread_cond_t reopened = PTHREAD_COND_INITIALIZER;
static bool closed; /* new requests must wait */
static unsigned int running;

/* True for the operations that a running request may be waiting for. */
static bool is_awaited(uint16_t op)
{
	return op == MFS_OP_RELEASE || op == MFS_OP_RECALLED || op == MFS_OP_ANSWER ||
	       op == MFS_OP_CANCEL;
}

void quiesce_enter(uint16_t op)
{
	LOCK_SCOPE(&lock);
	while (closed && !is_awaited(op))
		pthread_cond_wait(&reopened, &lock);
	running++;
}

void quiesce_leave(void)
{
	LOCK_SCOPE(&lock);
	running--;
}

void quiesce_hold(bool value)
{
	LOCK_SCOPE(&lock);
	closed = value;
	pthread_cond_broadcast(&reopened);
}

unsigned int quiesce_lock(void)
{
	pthread_mutex_lock(&lock);
	return running;
}

void quiesce_unlock(void)
{
	pthread_mutex_unlock(&lock);
}
