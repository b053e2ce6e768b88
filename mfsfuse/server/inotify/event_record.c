/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates and fills the shared ring of file events. See event_record.h. */
#include "mfsfuse/server/inotify/event_record.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/mfs/events.h"
#include "common/scope_lock.h"

#define RECORDS_SIZE (sizeof(struct mfs_event_record) * MFS_EVENTS_COUNT)

static_assert(OBJECT_HANDLE_MAX == MFS_EVENTS_HANDLE, "the same handles");

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the records and `last` */
static struct mfs_event_record *ring;
static uint64_t last;

int event_record_start(const char *path)
{
	_cleanup_fd_ int fd = -1;
	void *at;

	/* Readers that have mapped the old file keep it. */
	unlink(path);
	fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || ftruncate(fd, RECORDS_SIZE) < 0)
		return -errno;
	at = mmap(NULL, RECORDS_SIZE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (at == MAP_FAILED)
		return -errno;
	ring = at;
	return 0;
}

void event_record_add(const struct session *listener, const struct object_key *key, uint64_t mask,
		      uint64_t move, const char *name)
{
	struct mfs_event_record *r;

	if (!ring || !(mask & ~(uint64_t)IN_ISDIR))
		return;
	LOCK_SCOPE(&lock);
	r = &ring[++last % MFS_EVENTS_COUNT];
	atomic_store(&r->number, 0);
	r->ms = clock_ms();
	r->listener = (uint64_t)(uintptr_t)listener;
	r->fsid = key->fsid;
	r->handle_type = key->type;
	r->handle_len = key->len;
	memcpy(r->handle, key->data, sizeof(r->handle));
	r->mask = (uint32_t)mask;
	r->move = (uint32_t)move;
	memset(r->name, 0, sizeof(r->name));
	if (name)
		memcpy(r->name, name, strnlen(name, sizeof(r->name) - 1));
	atomic_store(&r->number, last);
}
