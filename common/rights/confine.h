/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes root's rights from the calling process for good; SECURITY.md lists what each process keeps.
 * The functions change only the calling thread, so call them before there is a second one. They
 * return 0 or a negative errno.
 */
#ifndef MOSIX_COMMON_RIGHTS_CONFINE_H
#define MOSIX_COMMON_RIGHTS_CONFINE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <linux/capability.h>

#include "common/rights/call_filter.h"

#define CAP_BIT(cap) (UINT64_C(1) << (cap))

/* Drops all capabilities but those in @keep, also for the programs that the process starts. */
int confine_capabilities(uint64_t keep);

/* Finds HELPER_ACCOUNT in /etc/passwd. If it is missing, returns false and HELPER_SPARE_ID. */
bool confine_find_account(uid_t *ret_uid, gid_t *ret_gid);
/* Makes the process that account, with the capabilities in @keep and the system @calls. */
int confine_as_helper(uint64_t keep, enum call_filter calls);

/*
 * The same for a process that acts for a user. It gets the user's groups and effective IDs, but the
 * user can neither signal nor trace it. It keeps the signal for its parent's death.
 */
int confine_as_agent(uid_t uid, gid_t gid, const gid_t *groups, size_t group_count, uint64_t keep,
		     enum call_filter calls);

#endif
