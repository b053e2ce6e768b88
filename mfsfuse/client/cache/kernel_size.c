/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the kernel's sizes, and the threads that repeat an open; see kernel_size.h. */
#include "mfsfuse/client/cache/kernel_size.h"

#include <fcntl.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/cached_names.h"

#define SLOTS 4096u
#define REPETITION_MS 60000

/* Threads share slots. For a slot with several, no open counts as a first one for a while. */
static struct repeater {
	pid_t thread; /* -1: several */
	int64_t until_ms;
} repeaters[SLOTS];
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects them */

void kernel_size_set(struct inode *i, uint64_t size)
{
	i->kernel_size = size;
}

void kernel_size_raise(struct inode *i, uint64_t end)
{
	if (end > i->kernel_size)
		i->kernel_size = end;
}

void kernel_size_lower(struct inode *i, uint64_t end)
{
	if (end < i->kernel_size)
		i->kernel_size = end;
}

bool kernel_size_lags(const struct inode *i, uint64_t size)
{
	return size > i->kernel_size;
}

void kernel_size_note_stale(pid_t thread)
{
	struct repeater *r = &repeaters[(unsigned int)thread % SLOTS];

	LOCK_SCOPE(&lock);
	r->thread = clock_ms() < r->until_ms && r->thread != thread ? -1 : thread;
	r->until_ms = clock_ms() + REPETITION_MS;
}

/* Returns true if this open of @thread may be a repetition. Its next one is then none. */
static bool take_repetition(pid_t thread)
{
	struct repeater *r = &repeaters[(unsigned int)thread % SLOTS];

	LOCK_SCOPE(&lock);
	if (clock_ms() >= r->until_ms)
		return false;
	if (r->thread != thread)
		return r->thread < 0;
	r->until_ms = 0;
	return true;
}

void kernel_size_announce(struct call *c)
{
	if ((c->fi.flags & O_ACCMODE) != O_WRONLY)
		c->h.b = c->inode->kernel_size + 1;
}

/* An earlier mosix-mfs may have answered the first try of a resent request. */
bool kernel_size_needs_retry(const struct call *c, uint64_t size)
{
	if (take_repetition(c->pid) || c->h.flags & MFS_FLAG_RESENT ||
	    (c->fi.flags & O_ACCMODE) == O_WRONLY || !kernel_size_lags(c->inode, size))
		return false;
	kernel_size_note_stale(c->pid);
	name_cache_doubt(c->inode);
	return true;
}
