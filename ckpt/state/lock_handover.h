/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Hands a job's write locks from its old copy to the new one, so that they are never free
 * (doc/files.md). The source's worker offers them at the file's server. criu must not take them at
 * the destination, where it would wait for the old copy; the worker there joins the offers instead.
 */
#ifndef MOSIX_CKPT_STATE_LOCK_HANDOVER_H
#define MOSIX_CKPT_STATE_LOCK_HANDOVER_H

#include "ckpt/worker.pb-c.h"
#include "common/err.h"

/*
 * Offers the write locks of the frozen job, and lists them in @extra. *@connection, at first -1,
 * keeps the offers of this node's own files alive: the caller closes it when the move is decided.
 * Returns 0 or a negative errno.
 */
int lock_handover_offer(const char *cgroup, Worker__Extra *extra, int *connection);
/* Keeps criu from taking the offered locks. Call it after extra_add_locks(). Returns the same. */
int lock_handover_edit_image(int images, const Worker__Extra *extra);
/* Gives the restored job its locks. Returns 0, or a negative errno with a message in @e. */
int lock_handover_join(const char *cgroup, const Worker__Extra *extra, struct err *e);

#endif
