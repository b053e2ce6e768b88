/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements init.h. */
#include "mfsfuse/client/ops/init.h"

#include "common/array.h"
#include "mfsfuse/client/dispatch/delegating.h"
#include "mfsfuse/wire/kernel_features.h"
#include "mfsfuse/wire/wire.h"

void client_init(void *data, struct fuse_conn_info *conn)
{
	static const uint64_t wanted[] = {
		FUSE_CAP_ASYNC_READ,           FUSE_CAP_ATOMIC_O_TRUNC,
		FUSE_CAP_POSIX_LOCKS,          FUSE_CAP_FLOCK_LOCKS,
		FUSE_CAP_EXPORT_SUPPORT,       FUSE_CAP_DONT_MASK,
		FUSE_CAP_AUTO_INVAL_DATA,      FUSE_CAP_PARALLEL_DIROPS,
		FUSE_CAP_HANDLE_KILLPRIV_V2,   FUSE_CAP_ASYNC_DIO,
		FUSE_CAP_DIRECT_IO_ALLOW_MMAP, FUSE_CAP_READDIRPLUS,
	};
	/* Write-back caching in the kernel would lose what others append. */
	static const uint64_t unwanted[] = {
		FUSE_CAP_WRITEBACK_CACHE, FUSE_CAP_READDIRPLUS_AUTO, FUSE_CAP_SPLICE_READ,
		FUSE_CAP_HANDLE_KILLPRIV, FUSE_CAP_CACHE_SYMLINKS,
	};

	for (size_t i = 0; i < ARRAY_SIZE(wanted); i++)
		fuse_set_feature_flag(conn, wanted[i]);
	for (size_t i = 0; i < ARRAY_SIZE(unwanted); i++)
		fuse_unset_feature_flag(conn, unwanted[i]);
	if (kernel_keeps_whole_links(kernel_running()))
		fuse_set_feature_flag(conn, FUSE_CAP_CACHE_SYMLINKS);
	/* Without it the kernel can only remove names, which unmounts what is mounted there. */
	deleg_allow(conn->capable & FUSE_CAP_EXPIRE_ONLY);
	client.expires_absence = kernel_expires_absence(kernel_running());
	conn->max_read = conn->max_write = MFS_DATA_MAX;
	conn->max_readahead = 8 * MFS_DATA_MAX;
	/* Passthrough lets us refuse mappings (cache/refused_mappings.h). */
	if (fuse_set_feature_flag(conn, FUSE_CAP_PASSTHROUGH))
		conn->max_backing_stack_depth = 1;
	/* Reading ahead stops at the threshold. The rest is room beside reads that hang. */
	conn->max_background = 256;
	conn->congestion_threshold = 48;
	/* Do not round times: the server's file system does that. */
	conn->time_gran = 1;
}
