/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts mosix-store (ckpt/checkpoint/store.h) as a child of the guest and collects its result. */
#ifndef MOSIX_JOB_GUEST_MOVE_STORE_PROCESS_H
#define MOSIX_JOB_GUEST_MOVE_STORE_PROCESS_H

#include "common/err.h"
#include "job/guest/job_copy.h"

struct store_process;

/* Called when mosix-store has ended, even if it was cancelled. @result is NULL if it was killed. */
typedef void store_ended_fn(void *arg, const Mosix__CheckpointResult *result);

/* Borrows @node_ns, the mount namespace of mosixd. */
struct store_process *store_process_new(const struct job_copy *copy, int node_ns,
					store_ended_fn *on_ended, void *arg);
/* Starts mosix-store, which must not run yet. ckpt/checkpoint/store.h lists the verbs. */
int store_process_start(struct store_process *s, const char *verb,
			const Mosix__CheckpointRequest *order, struct err *e);
/* Returns 0 unless mosix-store runs. Nobody else may reap it. */
pid_t store_process_pid(const struct store_process *s);
/* Returns the socket for the images, which the caller then owns, or -1 if it is taken. */
int store_process_take_stream(struct store_process *s);
/* Returns that socket for a restore, which must end with store_process_end_restore(). */
int store_process_share_stream(const struct store_process *s);
/* Waits until mosix-store has ended. It takes its changes back unless the restore @succeeds. */
void store_process_end_restore(struct store_process *s, bool succeeds);
/* Asks mosix-store to end, if it runs, and does not wait for that. */
void store_process_cancel(struct store_process *s);
/* For a root; see ckpt/checkpoint/child_files.h. */
void store_process_let_publish(const struct store_process *s);

#endif
