/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides which rights of a user follow from the grants for an inode. Only the server knows the
 * user's groups, so false means only that the server must be asked.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_RULES_RIGHTS_H
#define MOSIX_MFSFUSE_CLIENT_RULES_RIGHTS_H

#include "mfsfuse/client/rules/grants.h"

/* @flags are those of the kernel's OPEN or OPENDIR. */
bool rights_allow_open(const struct grants *g, bool is_dir, uint32_t uid, int flags,
		       struct grant_clock clock);
/* @mask is that of access(2). */
bool rights_allow_access(const struct grants *g, bool is_dir, uint32_t uid, int mask,
			 struct grant_clock clock);

#endif
