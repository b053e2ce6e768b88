/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Mutants are hand-over rules that are broken on purpose, to test that the checker detects them.
 * They rely on linking with --wrap=handover_table and --wrap=guest_table.
 */
#ifndef MOSIX_TEST_SIM_MUTANTS_H
#define MOSIX_TEST_SIM_MUTANTS_H

#include <stddef.h>
#include <stdint.h>

#include "policy/family/split.h"

#define MUTANT_NONE SIZE_MAX

/* Splits have no table, so their model asks for each wrong rule. */
enum split_flaw {
	FLAW_STAYS_IN_MOVE,
	FLAW_STAYS_WITHOUT_GUEST,
	FLAW_STAYS_AFTER_END,
	FLAW_STAYS_WITH_JOB,
	FLAW_LEFT_WITHOUT_GUEST,
	FLAW_LEFT_AT_COMMIT,
	FLAW_LEFT_IF_UNKNOWN,
	FLAW_WAITS_FOR_TARGET,
	FLAW_GIVES_UP_LEAVER,
	FLAW_FORGETS_LEAVER,
	FLAW_GUEST_THAWS,
	FLAW_GUEST_KILLS,
	FLAW_ROOT_ONLY_THAWS,
	FLAW_ROOT_IS_IMPATIENT,
	FLAW_TAKES_EARLY_REPORT,
	SPLIT_FLAWS,
};

/* Those of the guest's table come first, and those of splits last. */
extern const size_t mutant_count, guest_mutant_count;

/* Activates @mutant in the state machines' tables. MUTANT_NONE restores the real tables. */
void mutant_choose(size_t mutant);
const char *mutant_name(size_t mutant);
bool mutant_has(enum split_flaw flaw);
/* Returns split_next_step(), unless the mutant changes that. */
enum split_step mutant_split_step(struct split_facts f);

#endif
