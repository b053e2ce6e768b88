/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Hashes the contents of a file; see script_digest.h. */
#include "job/init/script_digest.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/hash.h"

static uint64_t hash_attributes(const struct stat *st)
{
	const uint64_t words[] = {(uint64_t)st->st_size, (uint64_t)st->st_mtim.tv_sec,
				  (uint64_t)st->st_mtim.tv_nsec};

	return hash_words(HASH_START, words, ARRAY_SIZE(words));
}

int script_digest(const char *path, uint64_t *ret)
{
	_cleanup_fd_ int fd = -1;
	uint64_t hash = HASH_START;
	uint8_t piece[32 << 10];
	ssize_t len = sizeof(piece);
	struct stat st;

	/* Opening a pipe or a device would disturb it. */
	if (stat(path, &st) < 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -EINVAL;
	if (st.st_size > SCRIPT_BYTES_MAX) {
		*ret = hash_attributes(&st);
		return 0;
	}
	fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	for (size_t at = 0; len == sizeof(piece) && at < SCRIPT_BYTES_MAX; at += sizeof(piece)) {
		len = fd_read_up_to(fd, piece, sizeof(piece));
		if (len < 0)
			return (int)len;
		hash = hash_more(hash, piece, (size_t)len);
	}
	*ret = hash;
	return 0;
}
