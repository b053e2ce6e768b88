/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Takes the carried descriptors (doc/carried.md) through a start, move or checkpoint. No data
 * travel: before a dump, the deputy gets all output and learns how far the job has read. The next
 * copy gets new stand-ins, or at home the real descriptors.
 */
#ifndef MOSIX_JOB_GUEST_CARRIED_TRAVEL_H
#define MOSIX_JOB_GUEST_CARRIED_TRAVEL_H

#include "ckpt/engine/engine.h"
#include "common/pack.h"
#include "job/carried/carriable.h"
#include "job/guest/carried/carried.h"

struct travel;

struct travel *travel_new(struct job_copy *copy, struct carried *carried, struct lane *lane);

/*
 * For a program that starts: gives a bundle (job/init/init.h) of its carried descriptors, or -1 if
 * it has none. This and travel_unpack() set the copy's traps, and return 0 or a negative errno.
 */
int travel_start(struct travel *t, int *ret_bundle, struct err *e);

/* Takes what an inspector has found in the frozen job, and hides it from our snapshots too. */
void travel_begin(struct travel *t, const struct carriable *found, bool may_go_home);
/*
 * Returns 0 once the job can be dumped, or -EAGAIN if the caller is to ask again. Another negative
 * errno means that this is a bad moment. Says @why in both cases.
 */
int travel_settle(struct travel *t, struct err *why);
void travel_pack(const struct travel *t, struct packer *p);

/* Appends to @inherit, as stdio_restore() fills it. */
int travel_unpack(struct travel *t, struct unpacker *u, struct engine_inherit *inherit,
		  size_t *count, struct err *e);
/* Call it before the job runs here, for the first time or again. */
void travel_end(struct travel *t);

#endif
