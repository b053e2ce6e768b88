/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files of move/ call each other through these functions. Each file keeps its own state. */
#ifndef MOSIX_JOB_GUEST_MOVE_MOVE_H
#define MOSIX_JOB_GUEST_MOVE_MOVE_H

#include "ckpt/engine/engine.h"
#include "job/guest/guest.h"
#include "job/guest/move/known_disks.h"

#define FREEZE_MS 5000

/* move.c */

/* Handles those events of the worker whose meaning depends on the role. */
typedef void worker_event_fn(struct guest *g, const struct engine_event *ev);

/* Starts the worker. Returns -errno with a message in @e on failure. */
int move_start_worker(struct guest *g, enum engine_role role, worker_event_fn *on_event,
		      struct err *e);
/* Returns NULL if there is no worker. */
struct engine *move_engine(void);
/*
 * Returns true if the result @r of an engine call must be handled now. If the worker is gone, a
 * later event brings the reason.
 */
bool move_call_has_failed(int r);
/* Kills the worker, and frees what source and destination hold for it. */
void move_release(void);
/* Notes the time of a step for the next report. move_begin() notes the first. */
void move_begin(void);
void move_note_step(const char *name);
/* Sends @type, a MoveRef, about the move of @ev. */
void move_send_ref(struct guest *g, uint16_t type, const struct guest_event *ev);
/* Returns MoveFailed for @ev. */
Mosix__MoveFailed move_failure(const struct guest *g, const struct guest_event *ev);
/* Reports the phase, for the user and as a sign of progress for the arbiter. */
void move_report(struct guest *g, const Mosix__MoveProgress *m);
void move_report_phase(struct guest *g, const char *phase, uint64_t bytes);
/*
 * Counts the worker's use of CPU time as progress until ENGINE_COPIED. Its scans send nothing, and
 * they crawl while many threads of the job compete for the lock of their address space.
 */
void move_follow_copy(struct guest *g);
/* Logs the warning and passes it to the user who waits for the move. */
void move_warn(struct guest *g, const char *text);
/* The same for a change that the job may notice. If no user waits, mosix-run prints it. */
void move_warn_of_harm(struct guest *g, const char *text);

/* source.c, destination.c: their parts of move_release() and of GUEST_DO_END */
void source_release(void);
void source_forget(void);
void destination_release(void);
void destination_forget(void);
/* Returns how long ago the source froze the job. */
int64_t source_frozen_usec(void);

/* passed_signals.c */
/* Takes the signals of ENGINE_FINISHED. */
void passed_signals_keep(struct guest *g, const struct engine_event *ev);
/* Calls @done when the new copy has got them, or at once if there are none. */
void passed_signals_send(struct guest *g, void (*done)(struct guest *g));

/* checkpoint.c */
void checkpoint_report_progress(struct guest *g, uint64_t bytes);
void checkpoint_report_step(struct guest *g, Mosix__FamilyStep step, Mosix__SavedFamily *family);
void checkpoint_fail(struct guest *g, enum cause cause, const char *text);

/* carried_state.c */
int carried_state_pack(struct guest *g, const struct known_disks *disks, uint8_t **ret,
		       size_t *ret_len);
/* Fills @ret_inherit as stdio_restore() does. */
int carried_state_unpack(struct guest *g, const uint8_t *data, size_t len,
			 struct engine_inherit *ret_inherit, size_t *ret_count, struct err *e);

#endif
