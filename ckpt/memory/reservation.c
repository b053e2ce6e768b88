/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Implements memory reservations as byte-range locks; see reservation.h. The file is divided into
 * slots. A worker locks the first bytes of its slot, one more than it reserves, so that the slot
 * stays taken when all memory has arrived.
 */
#include "ckpt/memory/reservation.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/file.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define SLOT_SIZE (INT64_C(1) << 48)
#define SLOTS 1024

struct reservation {
	int fd;
	off_t slot; /* file offset of the slot */
	uint64_t bytes;
};

static int lock_range(int fd, short type, off_t start, uint64_t len)
{
	struct flock lock = {.l_type = type, .l_start = start, .l_len = (off_t)len};

	return fcntl(fd, F_OFD_SETLK, &lock) < 0 ? -errno : 0;
}

/*
 * Returns the length of another worker's lock in the range, or 0. A @len of 0 means up to the end.
 */
static off_t locked_length(int fd, off_t start, off_t len)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = start, .l_len = len};

	return fcntl(fd, F_OFD_GETLK, &lock) < 0 || lock.l_type == F_UNLCK ? 0 : lock.l_len;
}

static uint64_t reserved_by_others(int fd)
{
	uint64_t sum = 0;

	for (off_t at = 0; at < SLOTS * SLOT_SIZE && locked_length(fd, at, 0); at += SLOT_SIZE) {
		const off_t len = locked_length(fd, at, SLOT_SIZE);

		sum += len ? (uint64_t)len - 1 : 0;
	}
	return sum;
}

uint64_t reservations_pending_bytes(const char *path)
{
	_cleanup_fd_ int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	return fd < 0 ? 0 : reserved_by_others(fd);
}

/* Locks the first free slot. Returns its offset or a negative errno. */
static off_t take_slot(int fd, uint64_t bytes)
{
	for (off_t at = 0; at < SLOTS * SLOT_SIZE; at += SLOT_SIZE) {
		int r = lock_range(fd, F_WRLCK, at, bytes + 1);

		if (r != -EAGAIN)
			return r < 0 ? r : at;
	}
	return -EBUSY;
}

int reservation_new(struct reservation **ret, const char *path, uint64_t bytes, uint64_t free_bytes,
		    struct err *e)
{
	_cleanup_fd_ int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	_cleanup_free_ struct reservation *r = malloc(sizeof(*r));
	uint64_t others;

	/* flock() lets one worker at a time count and reserve. */
	if (fd < 0 || !r || flock(fd, LOCK_EX) < 0)
		return err_sys(e, -errno, "Cannot reserve memory in %s", path);
	others = reserved_by_others(fd);
	free_bytes -= others < free_bytes ? others : free_bytes;
	if (bytes > free_bytes)
		return err_because(e, -ENOSPC, CAUSE_TRANSIENT,
				   "The job needs %" PRIu64
				   " MiB, but the destination has room for "
				   "%" PRIu64 " MiB%s. Choose another node, or try again later.",
				   bytes >> 20, free_bytes >> 20,
				   others ? " beside the jobs that are moving there" : "");
	r->slot = take_slot(fd, bytes);
	if (r->slot < 0)
		return err_sys(e, (int)r->slot, "Cannot reserve memory in %s", path);
	flock(fd, LOCK_UN);
	r->bytes = bytes;
	r->fd = steal_fd(&fd);
	*ret = steal_ptr(r);
	return 0;
}

struct reservation *reservation_free(struct reservation *r)
{
	if (r)
		fd_close(r->fd);
	free(r);
	return NULL;
}

void reservation_shrink(const struct reservation *r, uint64_t arrived)
{
	const uint64_t left = arrived < r->bytes ? r->bytes - arrived : 0;

	(void)lock_range(r->fd, F_UNLCK, r->slot + 1 + (off_t)left, 0);
}
