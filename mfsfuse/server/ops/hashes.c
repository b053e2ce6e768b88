/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hashes an open file for a client that may have the same bytes on its disk (doc/files.md). It
 * caches nothing, so a hash is as fresh as the reply to a READ.
 */

#include <errno.h>
#include <unistd.h>

#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/wire/block_hash.h"

int op_hashes(struct request *rq, struct reply *rp)
{
	_cleanup_file_ref_ struct file_ref file = {0};
	_cleanup_free_ uint8_t *block = malloc(MFS_HASH_BLOCK);
	const int r = block ? request_file(rq, false, &file) : -ENOMEM;

	if (r < 0)
		return r;
	if (rq->h.a > INT64_MAX - MFS_HASH_SPAN)
		return -EINVAL;
	for (uint64_t at = rq->h.a; at < rq->h.a + MFS_HASH_SPAN; at += MFS_HASH_BLOCK) {
		const ssize_t n = pread(file.f->fd, block, MFS_HASH_BLOCK, (off_t)at);
		uint8_t hash[MFS_HASH_SIZE];

		if (n <= 0)
			return n < 0 ? -errno : 0;
		block_hash(block, (size_t)n, hash);
		pack_raw(&rp->out, hash, sizeof(hash));
	}
	return 0;
}
