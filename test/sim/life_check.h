/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Searches the scenes in which the job is also queued, parked or recovered (life.h). Both functions
 * print TAP, and return the exit status.
 */
#ifndef MOSIX_TEST_SIM_LIFE_CHECK_H
#define MOSIX_TEST_SIM_LIFE_CHECK_H

#include <stddef.h>
#include <stdint.h>

/* @limit bounds the states of each scene; 0 is the default, which must take every row. */
int life_check(size_t limit, uint64_t seed, unsigned int walk_count);
/* Plants one bug at a time in the table, and expects a violation. Needs --wrap=life_table. */
int life_check_mutants(void);

#endif
