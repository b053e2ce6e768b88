/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a stack of free reply buffers (reply_buffers.h). They come from mmap(), because malloc()
 * would keep one for each thread.
 */
#include "mfsfuse/server/reply_buffers.h"

#include <pthread.h>
#include <sys/mman.h>

#include "mfsfuse/wire/wire.h"

#define BUFFER_SIZE (MFS_HDR_SIZE + MFS_BODY_MAX)
#define FREE_MAX 4u

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the stack */
static uint8_t *free_buffers[FREE_MAX];
static unsigned int count;

uint8_t *reply_buffer_take(void)
{
	void *buffer;

	pthread_mutex_lock(&lock);
	buffer = count ? free_buffers[--count] : NULL;
	pthread_mutex_unlock(&lock);
	if (!buffer)
		buffer = mmap(NULL, BUFFER_SIZE, PROT_READ | PROT_WRITE,
			      /* cppcheck-suppress invalidFunctionArg ; there is no file */
			      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	return buffer == MAP_FAILED ? NULL : buffer;
}

void reply_buffer_putp(uint8_t **buffer)
{
	bool pooled;

	if (!*buffer)
		return;
	pthread_mutex_lock(&lock);
	pooled = count < FREE_MAX;
	if (pooled)
		free_buffers[count++] = *buffer;
	pthread_mutex_unlock(&lock);
	if (!pooled)
		munmap(*buffer, BUFFER_SIZE);
}
