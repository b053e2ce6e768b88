/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds descriptors of fresh files in a ring, so that their handles stay valid (fleeting_files.h).
 */
#include "mfsfuse/server/session/fleeting_files.h"

#include <errno.h>
#include <fcntl.h>
#include <time.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/closer.h"

#define SLOTS 128u
#define KEEP_MS 2000     /* for a descriptor, and for how long after an ESTALE files are kept */
#define FRESH_SECONDS 10 /* since the file was created or renamed */

struct slot {
	struct mfs_fh fh;
	int fd;
	int64_t until_ms; /* 0 = the slot is free */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the ring */
static struct slot slots[SLOTS];
static unsigned int next_slot;

static struct slot *slot_find(const struct mfs_fh *fh)
{
	for (unsigned int i = 0; i < SLOTS; i++)
		if (slots[i].until_ms && mfs_fh_equal(&slots[i].fh, fh))
			return &slots[i];
	return NULL;
}

static void slot_clear(struct slot *slot)
{
	if (slot->until_ms)
		close_later(slot->fd);
	slot->until_ms = 0;
}

void fleeting_note_stale(struct session *s)
{
	s->retry_until_ms = clock_ms() + KEEP_MS;
}

bool fleeting_may_be_retry(const struct session *s)
{
	return clock_ms() < s->retry_until_ms;
}

void fleeting_keep(struct session *s, int fd, const struct mfs_attr *a)
{
	const int64_t now = clock_ms();
	struct slot *slot;

	if (!fleeting_may_be_retry(s) || a->fh.kind != MFS_FH_HANDLE ||
	    a->ctime < time(NULL) - FRESH_SECONDS)
		return;
	LOCK_SCOPE(&lock);
	slot = slot_find(&a->fh);
	if (!slot) {
		slot = &slots[next_slot++ % SLOTS];
		slot_clear(slot);
		slot->fh = a->fh;
		slot->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
	}
	if (slot->fd >= 0)
		slot->until_ms = now + KEEP_MS;
}

int fleeting_open(const struct mfs_fh *fh)
{
	const struct slot *slot;
	int fd;

	LOCK_SCOPE(&lock);
	slot = slot_find(fh);
	fd = slot ? fcntl(slot->fd, F_DUPFD_CLOEXEC, 0) : -1;
	return fd < 0 ? -ESTALE : fd;
}

void fleeting_expire(void)
{
	const int64_t now = clock_ms();

	LOCK_SCOPE(&lock);
	for (unsigned int i = 0; i < SLOTS; i++)
		if (slots[i].until_ms <= now)
			slot_clear(&slots[i]);
}
