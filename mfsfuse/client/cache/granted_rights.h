/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which rights of a user follow from the grants for an inode. Only the server knows the
 * user's groups, so false means only that the server must be asked.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_CACHE_GRANTED_RIGHTS_H
#define MOSIX_MFSFUSE_CLIENT_CACHE_GRANTED_RIGHTS_H

#include "mfsfuse/wire/wire.h"

struct granted_rights {
	bool is_dir;
	uint64_t grants;             /* enum mfs_grant */
	const struct mfs_attr *attr; /* NULL unless they are delegated */
};

/* @flags are those of the kernel's OPEN or OPENDIR. */
bool rights_allow_open(struct granted_rights r, uint32_t uid, int flags);
/* @mask is that of access(2). */
bool rights_allow_access(struct granted_rights r, uint32_t uid, int mask);

#endif
