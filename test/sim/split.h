/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds a split to the checker's world (policy/family/split.h). The job's first copy only borrows
 * the process: its body stands for the new init, and its guest can only freeze and thaw the
 * process. The process is also the job's deputy, so ACT_KILL is its end, or that of its root.
 */
#ifndef MOSIX_TEST_SIM_SPLIT_H
#define MOSIX_TEST_SIM_SPLIT_H

#include "test/sim/world.h"

/* Home has recorded the job and chosen n2 for it. Its first guest is starting. */
void split_init(struct world *w);
/* These are ACT_ASK and ACT_ROOT. */
bool split_ask(struct world *w);
bool split_root_step(struct world *w);
/* Notes what the last action has done to the process. */
void split_observe(struct world *w);

void split_judge_state(const struct world *w);
void split_judge_end(const struct world *w);
void split_print(const struct world *w);

#endif
