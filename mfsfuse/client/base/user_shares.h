/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts each user's records in the tables of saved_state.h, and the large writes that wait in our
 * memory, so that nobody fills either. Any thread may call these functions, with any lock.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_BASE_USER_SHARES_H
#define MOSIX_MFSFUSE_CLIENT_BASE_USER_SHARES_H

#include <sys/types.h>

enum share_kind { SHARE_OF_FILES, SHARE_OF_LOCKS, SHARE_OF_WRITES, SHARE_KINDS };

void share_add(enum share_kind kind, uid_t uid);
void share_remove(enum share_kind kind, uid_t uid);
/* True if @uid is not root, and has @times its share or more. */
bool share_is_used_up(enum share_kind kind, uid_t uid, unsigned int times);

#endif
