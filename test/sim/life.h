/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The job's life in the checker. Home drives the real table of policy/life/, and this file models
 * what its actions do to the record, the parked image, the lease and the entry in the queue.
 */
#ifndef MOSIX_TEST_SIM_LIFE_H
#define MOSIX_TEST_SIM_LIFE_H

#include "test/sim/world.h"

/* Rows of the table that were taken. */
extern uint8_t sim_life_rows[128];

/* Lets the job wait in the queue instead of running. */
void life_enqueue(struct world *w);
/* Gives the try an event about the copy @gen at @node. Returns false if it does not apply. */
bool life_tell(struct world *w, enum life_event event, unsigned int node, unsigned int gen,
	       uint32_t facts);
bool life_give(struct world *w, enum life_event event);
bool life_is(const struct world *w, uint32_t traits);
/* Does what job_write_record() does, apart from the copy and the move. */
void life_record(struct world *w);

/* Home's daemon has started. It has only the record on disk while w->recall.on. */
void life_load(struct world *w);
/* Follows that when the arbiter is back. */
void life_recover(struct world *w);
void life_kill(struct world *w);
void life_link_down(struct world *w, unsigned int node);
/* A node with this @journal does not list the job's copy. Returns false if its start may follow. */
bool life_note_missing(struct world *w, unsigned int journal);
void life_start_result(struct world *w, unsigned int node, struct sim_msg msg);
/* True if the job can go on without any copy that exists now. */
bool life_has_source(const struct world *w);
/* Notes that @node loses its journal or is given up, so that the job may be lost. */
void life_excuse(struct world *w, unsigned int node, bool is_given_up);
/* Performs one of ACT_GRANT to ACT_PARK. Home's daemon must be free. */
bool life_act(struct world *w, struct act act);
void life_print(const struct world *w);

#endif
