/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The checkpoint NAME of a family's root needs a file NAME.child-HEX for each child, and its head
 * lists them. The root's mosix-store publishes its own file last, and removes those of the children
 * when no head lists them any longer.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_CHILD_FILES_H
#define MOSIX_CKPT_CHECKPOINT_CHILD_FILES_H

#include <signal.h>

#include "ckpt/checkpoint/series.h"

#define CHILD_FILE_INFIX ".child-"
/* The guest sends this when the cut is complete. */
#define CHILD_FILES_SIGNAL SIGUSR1

/* Blocks that signal. */
void child_files_expect(void);
/* Waits for it. Returns 0, or a negative errno with a message in @e. */
int child_files_await(const struct series *s, const Mosix__CheckpointHead *head, struct err *e);
/* Removes the files that @head lists. A signal handler may call it. */
void child_files_remove(const struct series *s, const Mosix__CheckpointHead *head);
/* Removes the files that no head lists, in any file whose name begins with NAME. */
void child_files_sweep(const struct series *s);

#endif
