/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets the restored processes inherit the pages that criu holds (ckpt/memory/page_pool.h), which is
 * much faster than a copy. The destination's worker plans that, and
 * ckpt/preload/restore/inherited_areas.c carries it out. The pages of a mapping that would not
 * come out the same stay in the store, which copies them in.
 */
#ifndef MOSIX_WORKER_INHERITED_RESTORE_H
#define MOSIX_WORKER_INHERITED_RESTORE_H

#include "ckpt/memory/page_pool.h"
#include "ckpt/transfer/page_store.h"

/*
 * Hands criu the plan, and adapts the images to it. @pool is that of @store. Call it after
 * forked_restore_plan(). Returns 0 or a negative errno.
 */
int inherited_restore_plan(int images, struct page_store *store, struct page_pool *pool);

#endif
