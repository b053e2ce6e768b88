/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the page copies to a memory file, and reads them back (saved_copies.h). */
#include "mfsfuse/client/saved_copies.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "mfsfuse/client/cache/page_copies.h"
#include "mfsfuse/client/inodes/inodes.h"

/* The successor reads this: see wire/upgrade.h. */
struct saved_copy {
	uint64_t inode, off;
	uint32_t uid, pad;
	uint8_t data[PAGE];
};

/* The walks over inodes and copies pass no argument. */
static int out_fd, out_result;

static void save_copy(struct inode *i, uint32_t uid, uint64_t off, const uint8_t *data)
{
	struct saved_copy c = {.inode = i->id, .off = off, .uid = uid};

	memcpy(c.data, data, sizeof(c.data));
	if (out_result == 0)
		out_result = fd_write_full(out_fd, &c, sizeof(c));
}

static void save_inode(struct inode *i)
{
	page_copies_each(i, save_copy);
}

int saved_copies_write(void)
{
	_cleanup_fd_ int fd = memfd_create("mosix-mfs-copies", MFD_CLOEXEC);

	if (fd < 0)
		return -errno;
	out_fd = fd;
	out_result = 0;
	for (struct peer *p = peer_next(NULL); p; p = peer_next(p))
		inodes_each(p, save_inode);
	return out_result < 0 ? out_result : steal_fd(&fd);
}

void saved_copies_read(int fd)
{
	struct saved_copy c;

	for (off_t at = 0; pread(fd, &c, sizeof(c), at) == sizeof(c); at += (off_t)sizeof(c)) {
		_cleanup_inode_ struct inode *i = inode_get(c.inode);

		if (!i || !i->peer)
			continue;
		(void)page_copies_take(i, c.uid, c.off, c.data, PAGE, PAGE);
	}
	fd_close(fd);
}
