/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the state of a job that criu does not. Each kind is a row in extra_state.c, which may
 * check the frozen job, save into the message Extra, and restore at one stage.
 *
 * These functions return 0, or a negative errno with a message in the worker's `err`.
 */
#ifndef MOSIX_CKPT_WORKER_EXTRA_STATE_H
#define MOSIX_CKPT_WORKER_EXTRA_STATE_H

struct source;
struct destination;

/* The stages of a restore, in their order. The job is frozen in all of them. */
enum extra_stage {
	EXTRA_PROCESSES, /* criu is letting go of the job */
	EXTRA_OBJECTS,   /* likewise */
	EXTRA_DETACHED,  /* it has let go */
	EXTRA_INJECTED,  /* inside thread_stops_call() */
	EXTRA_COMPARED,  /* the job's files must be the right ones for the last stage */
	EXTRA_LAST,
};

/* Returns -ENOTSUP if the job has state that would be lost. Call it when its user is known. */
int extra_check(struct source *s);
/* Creates the sender, and queues the message. Call it before criu touches the job. */
int extra_save(struct source *s);
int extra_restore(struct destination *d, enum extra_stage stage);

#endif
