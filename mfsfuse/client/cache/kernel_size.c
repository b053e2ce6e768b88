/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the kernel's sizes, and refreshes them through the mount; see kernel_size.h. */
#include "mfsfuse/client/cache/kernel_size.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "mfsfuse/client/inodes/open_files.h"

#define REFRESH_MS 2000
#define FUSE_HANDLE_TYPE 0x81 /* two halves of the node's number, and its generation */

void kernel_size_raise(struct inode *i, uint64_t end)
{
	uint64_t known = i->kernel_size;

	while (end > known && !atomic_compare_exchange_weak(&i->kernel_size, &known, end))
		;
}

void kernel_size_lower(struct inode *i, uint64_t size)
{
	uint64_t known = i->kernel_size;

	while (size < known && !atomic_compare_exchange_weak(&i->kernel_size, &known, size))
		;
}

bool kernel_size_lags(const struct inode *i, uint64_t size)
{
	return size > i->kernel_size && TEST_NUMBER("mfs/size-at-open", 1);
}

static int open_inode(const struct inode *i)
{
	_cleanup_fd_ int top = open(client.mountpoint, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const uint32_t words[] = {(uint32_t)(i->id >> 32), (uint32_t)i->id, 1};
	_cleanup_free_ struct file_handle *h = malloc(sizeof(*h) + sizeof(words));

	if (top < 0 || !h)
		return -1;
	h->handle_bytes = sizeof(words);
	h->handle_type = FUSE_HANDLE_TYPE;
	memcpy(h->f_handle, words, sizeof(words));
	return open_by_handle_at(top, h, O_PATH | O_CLOEXEC);
}

bool kernel_size_stat(const struct inode *i)
{
	_cleanup_fd_ int fd = peer_is_sealed(i->peer) ? -1 : open_inode(i);
	struct statx st;

	return fd >= 0 && statx(fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_SIZE, &st) == 0;
}

void kernel_size_refresh(struct inode *i, uint64_t size)
{
	const int64_t end_ms = clock_ms() + REFRESH_MS;
	_cleanup_fd_ int fd = open_inode(i);
	struct statx st;

	while (fd >= 0 && statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_SIZE, &st) == 0) {
		if (st.stx_size >= size) {
			kernel_size_raise(i, size);
			return;
		}
		if (clock_ms() >= end_ms ||
		    statx(fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_SIZE, &st) < 0)
			return;
		size = MIN(size, st.stx_size);
	}
}
