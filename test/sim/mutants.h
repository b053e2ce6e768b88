/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Mutants are hand-over rules that are broken on purpose, to test that the checker detects them.
 * They rely on linking with --wrap=handover_table and --wrap=guest_table.
 */
#ifndef MOSIX_TEST_SIM_MUTANTS_H
#define MOSIX_TEST_SIM_MUTANTS_H

#include <stddef.h>
#include <stdint.h>

#define MUTANT_NONE SIZE_MAX

/* Those of the guest's table come first. */
extern const size_t mutant_count, guest_mutant_count;

/* Activates @mutant in the state machines' tables. MUTANT_NONE restores the real tables. */
void mutant_choose(size_t mutant);
const char *mutant_name(size_t mutant);

#endif
