/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognises the states of descriptors that stand in the way, such as waiting input, and what ties
 * a process to its family.
 */
#ifndef MOSIX_CKPT_MOVABLE_DESCRIPTORS_H
#define MOSIX_CKPT_MOVABLE_DESCRIPTORS_H

#include "ckpt/locks/remote_locks.h"
#include "ckpt/movable/look.h"

/* Says how a mapping of a file affects a split. */
enum sharing {
	SHARES_NOTHING,
	SHARES_READ_FILE, /* it can leave unless a relative writes the file */
	SHARES_SEMAPHORE, /* it can leave with mosix-far.so (far_semaphore.h) */
	SHARES_MEMORY,
};

/* Checks the descriptors of @p with their locks, and its shared mappings. */
void descriptors_check(struct look *l, struct remote_locks *remote, struct job_process *p);
enum sharing descriptors_sharing(struct holding *mapping);
/* True for a descriptor of inotify that has a watch. */
bool descriptors_is_watching(struct holding *h);

#endif
