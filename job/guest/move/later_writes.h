/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells home's witness of each checkpoint, and has it undo at a restore what the job has written
 * since (doc/checkpoints.md). A witness that fails never fails a checkpoint. Parking uses none of
 * this.
 */
#ifndef MOSIX_JOB_GUEST_MOVE_LATER_WRITES_H
#define MOSIX_JOB_GUEST_MOVE_LATER_WRITES_H

#include "common/err.h"
#include "common/pack.h"
#include "proto/mosix.pb-c.h"

struct engine_event;
struct guest;

/* Begins a save. The job must not be frozen while later_writes_is_busy(). */
void later_writes_watch(struct guest *g, const Mosix__CheckpointRequest *order);
bool later_writes_is_busy(void);
/* Calls @done once home has the writes of a frozen child, whose root is about to be marked. */
void later_writes_flush(struct guest *g, void (*done)(struct guest *g));
/* Call it when the job is frozen. Calls @done at once unless this is a checkpoint. */
void later_writes_mark(struct guest *g, void (*done)(struct guest *g));
/* Ends a save, at any point. */
void later_writes_stop(void);

/* The part of a checkpoint's carried state that names it to the witness. */
void later_writes_pack(struct packer *p);
void later_writes_unpack(struct unpacker *u);

void later_writes_note_restore(const Mosix__CheckpointRequest *order);
/*
 * Passes a worker's warning on, but during a restore not before later_writes_release(). An earlier
 * line on standard error would keep that file from being cut.
 */
void later_writes_warn(struct guest *g, const char *text);
/* Takes the event of worker_tell_file(). */
void later_writes_note_file(const struct engine_event *ev);
void later_writes_release(struct guest *g);
/* The last step before a moved or restored copy may run. Returns 0 or a negative errno. */
int later_writes_arrive(struct guest *g, struct err *e);

#endif
