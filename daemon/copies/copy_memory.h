/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Measures the memory of a copy, and freezes a copy that must not take more. */
#ifndef MOSIX_DAEMON_COPIES_COPY_MEMORY_H
#define MOSIX_DAEMON_COPIES_COPY_MEMORY_H

#include <stdint.h>

#include "job/container/memory_use.h"

struct copy;

/* True while a move or a restore fills the copy's memory. */
bool copy_is_arriving(const struct copy *c);
/* Returns the memory that is reserved for @c: what it has declared, or brings along. */
uint32_t copy_reserved_mib(const struct copy *c);

/* Reads the copy's CPU time; 0 if its cgroup is gone. */
uint64_t copy_read_cpu_usec(const struct copy *c);
/* Reads its anonymous, shared and swapped memory. */
struct memory_use copy_read_memory(const struct copy *c);
/* Reads only what its memory cgroup has in the swap; 0 without such a cgroup. */
uint64_t copy_read_swapped_bytes(const struct copy *c);

/* True while the guest process needs the freezer, to move or save the job. */
bool copy_is_being_dumped(const struct copy *c);
/* True if its cgroup is frozen, or about to be. */
bool copy_is_freeze_requested(const struct copy *c);
/*
 * Freezes @c for lack of memory, or ends that; other reasons to be frozen stay in force. Do not end
 * it while the copy is being dumped.
 */
void copy_set_awaits_memory(struct copy *c, bool awaits);
/* Finds out whether an earlier daemon has frozen @c for lack of memory. */
void copy_recover_awaits_memory(struct copy *c);

#endif
