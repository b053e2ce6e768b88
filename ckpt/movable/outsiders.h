/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the processes outside a job that have, or are about to get, one of its open files. While a
 * sent descriptor waits in a unix socket (SCM_RIGHTS), /proc shows neither its file nor its sender.
 * So these functions only rule out that certain processes have sent one. An error counts as "yes".
 *
 * Ask about waiting descriptors before you look for holders, or one may arrive in between.
 */
#ifndef MOSIX_CKPT_MOVABLE_OUTSIDERS_H
#define MOSIX_CKPT_MOVABLE_OUTSIDERS_H

#include <sys/types.h>

#include "ckpt/process/snapshot.h"

#define OUTSIDERS_OF_ANY_USER ((uid_t) - 1)

/* Takes a snapshot of this node's processes of @uid that are not in @inside. May return NULL. */
struct snapshot *outsiders_snapshot(const struct snapshot *inside, uid_t uid);

/* True if any descriptor that @uid has sent still waits. It is quick, and mostly false. */
bool outsiders_is_user_sending(uid_t uid);
/*
 * True if a descriptor waits for a process that is not in @inside, and one in there may have sent
 * it. This looks at all descriptors of the node.
 */
bool outsiders_is_awaiting(const struct snapshot *inside);

#endif
