/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job must come home before it uses a kept descriptor, or reads a shared connection. So its
 * tether holds the calls on their numbers. To give a kept descriptor another number takes such a
 * call too, and so it does for a shared connection that may be an input.
 *
 * A child of vfork() cannot move, so it may do that. The traps therefore also hold the call with
 * which every new program sets up its first thread.
 */
#ifndef MOSIX_JOB_CARRIED_TRAPS_H
#define MOSIX_JOB_CARRIED_TRAPS_H

#include <stddef.h>
#include <stdint.h>
#include <linux/filter.h>

#include "common/system/held_call.h"
#include "job/link/lane.h"

#define TRAPS_NUMBER_END 1024
#define TRAPS_LENGTH_MAX 176 /* instructions */

/* The structure has no padding, and travels as it is. */
struct traps {
	uint8_t kept[TRAPS_NUMBER_END / 8],
		shared[TRAPS_NUMBER_END / 8]; /* a bit for each number */
	uint8_t holds_polls; /* one of them is no regular file, so a program may wait for it */
};

/* Returns false if the number is too high. */
bool traps_add(struct traps *t, uint32_t number, enum carried_mode mode, bool is_regular);
bool traps_exist(const struct traps *t);
/* False if the numbers are too scattered for a filter. */
bool traps_fit(const struct traps *t);

/*
 * Writes a part of a seccomp filter for traps that fit. It expects the number of the call loaded,
 * and leaves it so. Returns the number of instructions.
 */
size_t traps_build(const struct traps *t, struct sock_filter ret[TRAPS_LENGTH_MAX]);

bool traps_is_duplication(const struct held_call *call);
/* If the traps hold this call for its path, returns the index of that argument; or -1. */
int traps_find_path(int number);

/* The descriptors that a call uses. */
struct trapped_use {
	unsigned int count;
	uint32_t fds[2];
	bool reads_first; /* it takes input from fds[0], asks about that, or lets a duplicate do so
			   */
};

struct trapped_use traps_find_use(const struct held_call *call);

#endif
