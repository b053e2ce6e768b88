/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Recognises what MOSIX has given a child, for a split of one of its processes. */
#ifndef MOSIX_CKPT_MOVABLE_STAND_INS_H
#define MOSIX_CKPT_MOVABLE_STAND_INS_H

#include "ckpt/process/far_semaphore.h"
#include "ckpt/process/relayed_name.h"
#include "ckpt/process/snapshot.h"

/* Its name only seems to lie in /proc. job/watcher/host_ties.h makes sure that it gets a stream. */
static inline bool stand_in_is_relayed_file(struct holding *h)
{
	return holding_is(h, RELAYED_PREFIX);
}

static inline bool stand_in_is_own_semaphore(struct holding *mapping)
{
	return holding_is(mapping, "/memfd:" FAR_MEMFD_NAME " ") &&
	       mapping->mapping->end - mapping->mapping->start == FAR_PAGE_BYTES;
}

#endif
