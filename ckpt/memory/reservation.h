/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reserves memory for an incoming move, so that concurrent moves do not count on the same free
 * memory. The destination's worker calls this.
 *
 * Each worker locks a range of one empty file. The length of the range is the memory that the
 * worker still expects, so the kernel ends a reservation when its worker dies. A reservation binds
 * other moves only: running programs can still take the memory.
 */
#ifndef MOSIX_CKPT_MEMORY_RESERVATION_H
#define MOSIX_CKPT_MEMORY_RESERVATION_H

#include <stdint.h>

#include "common/err.h"

#define RESERVATION_FILE "/run/mosix/reserved-memory"

struct reservation;

/*
 * Reserves @bytes of the node's @free_bytes. Returns 0, or a negative errno with a message in @e:
 * -ENOSPC if the other reservations in the file @path leave too little.
 */
int reservation_new(struct reservation **ret, const char *path, uint64_t bytes, uint64_t free_bytes,
		    struct err *e);
struct reservation *reservation_free(struct reservation *r);
/* Releases the part that has @arrived: the node no longer counts those bytes as free. */
void reservation_shrink(const struct reservation *r, uint64_t arrived);
/* Returns the memory that all workers still expect. */
uint64_t reservations_pending_bytes(const char *path);

#endif
