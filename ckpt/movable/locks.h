/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises the locks that cannot go with a job. */
#ifndef MOSIX_CKPT_MOVABLE_LOCKS_H
#define MOSIX_CKPT_MOVABLE_LOCKS_H

#include "ckpt/locks/remote_locks.h"
#include "ckpt/movable/look.h"

/* Starts with what mosix-mfs is known not to have. */
struct remote_locks locks_begin(const struct look *l);
/* Checks the descriptor @h, whose fdinfo is @info. */
void locks_check(struct look *l, struct remote_locks *remote, struct holding *h, const char *info);
/*
 * Looks at a job that has been restored away from home. Returns -EBUSY, with a message, if it has a
 * lock that /mfs does not pass on to the file's node; else 0 or another negative errno.
 */
int locks_check_restored(struct snapshot *job, struct err *e);

#endif
