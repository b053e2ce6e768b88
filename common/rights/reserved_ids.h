/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The user IDs that MOSIX uses for itself. They lie far above those that distributions and
 * directory services hand out, and admission checks that. mosix-mfs-inotify has the last 256.
 */
#ifndef MOSIX_COMMON_RIGHTS_RESERVED_IDS_H
#define MOSIX_COMMON_RIGHTS_RESERVED_IDS_H

#include <sys/types.h>

/* The account of the helpers that act for no user, such as those that read the network. */
#define HELPER_ACCOUNT "_mosix"
/* Their user and group on a node that lacks that account. */
#define HELPER_SPARE_ID 0xfffffe01u

/* The real and saved user of a helper that acts for a user, so that the user cannot signal it. */
#define AGENT_UID 0xfffffe00u

#define OWNER_UID_FIRST 0xf0000000u
#define OWNER_UID_COUNT 0x0fff0000u

/* Returns who owns the user namespaces of @user's jobs (common/rights/namespace_owner.h). */
static inline uid_t owner_uid_of(uid_t user)
{
	return user ? OWNER_UID_FIRST + user % OWNER_UID_COUNT : 0;
}

#endif
