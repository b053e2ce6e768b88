/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the checker's cluster (world.h) for a state that violates an invariant. sim_violation
 * describes the first violation found.
 */
#ifndef MOSIX_TEST_SIM_EXPLORE_H
#define MOSIX_TEST_SIM_EXPLORE_H

#include "test/sim/world.h"

struct explore {
	size_t states;    /* distinct states visited */
	size_t steps;     /* transitions taken */
	size_t overflows; /* steps skipped because a queue was full */
	bool complete;    /* the search was exhaustive, apart from the overflows */
};

/* Visits up to @limit states reachable from @root. Returns true if none is a violation. */
bool explore_all(const struct world *root, size_t limit, bool verbose, struct explore *ret);
/* Takes one long random walk. Returns true if it finds no violation. */
bool explore_walk(const struct world *root, uint64_t seed, bool verbose, struct explore *ret);

#endif
