/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes the restored processes share the pages of the stashes (ckpt/transfer/transfer.h) again.
 * Only fork() can share private pages, so they must be in the parent before criu forks its
 * children. The destination's worker plans that, and ckpt/preload/restore/forked_areas.c carries it
 * out.
 */
#ifndef MOSIX_WORKER_FORKED_RESTORE_H
#define MOSIX_WORKER_FORKED_RESTORE_H

#include "ckpt/transfer/page_store.h"

/*
 * Writes the plan and adapts the images to it. Returns 0, -ENOSPC if pages that cannot be shared
 * again do not fit, or another negative errno.
 */
int forked_restore_plan(int images, struct page_store *store);

#endif
