/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A home's mount rules list its mounts with noexec or nosymfollow, its automounters, and all mounts
 * below either kind. /mfs cannot enforce those flags, so each home sends its rules to the other
 * nodes, which keep them in a file for their guests and workers (later_mounts.h).
 */
#ifndef MOSIX_CKPT_FILES_MOUNT_RULES_H
#define MOSIX_CKPT_FILES_MOUNT_RULES_H

#include <stdint.h>

#include "common/system/mountinfo.h"
#include "proto/mosix.pb-c.h"

/* These two return a message for msg_free(), or NULL if there are no rules or memory is short. */
Mosix__MountRules *mount_rules_of(const struct mount_table *home);
Mosix__MountRules *mount_rules_load(uint32_t home);
/* Replaces the rules of the node @home. @rules may be NULL. Returns 0 or a negative errno. */
int mount_rules_store(uint32_t home, const Mosix__MountRules *rules);
/* Returns a descriptor on which epoll sees an edge after each store, or a negative errno. */
int mount_rules_open_changes(void);

#endif
