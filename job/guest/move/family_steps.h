/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a member of a family in step with the others while they are saved or restored
 * (doc/families.md). The guest's table has a state for each wait.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_FAMILY_STEPS_H
#define MOSIX_JOB_GUEST_MOVE_FAMILY_STEPS_H

#include "job/guest/guest.h"

typedef void family_step_fn(struct guest *g);

/*
 * Tells home that the copy has taken a step, and calls @next at home's order. Calls it at once in a
 * move, or if the job has no family.
 */
void family_steps_reach(struct guest *g, family_step_fn *next);
/* These perform GUEST_DO_REPORT_STEP and GUEST_DO_TAKE_STEP. */
void family_steps_report(struct guest *g, const struct guest_event *ev);
void family_steps_take_next(struct guest *g, const struct guest_event *ev);
/* Handles an order that has a step and no path. */
void family_steps_obey(struct guest *g, const Mosix__CheckpointRequest *m);
/* Call it when mosix-store has succeeded. */
void family_steps_note_stored(struct guest *g);
/* Call it after a LinkUp, which may have crossed the report that a child stands still. */
void family_steps_note_link(struct guest *g);
void family_steps_release(void);

/* These carry the list of a root's children. They return 0 or a negative errno. */
int family_steps_pack(struct packer *p);
int family_steps_unpack(struct unpacker *u, struct err *e);
/* Finds the deputies in a restored root, and lets its processes leave again. */
int family_steps_revive_root(struct guest *g, struct err *e);

#endif
