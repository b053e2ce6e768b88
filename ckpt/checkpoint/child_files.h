/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The checkpoint NAME of a family's root needs a file NAME.child-HEX for each child, and its head
 * lists them. The root's mosix-store publishes its own file last, and removes those of the children
 * when no head lists them any longer. In a series, the children use the shelves of their root.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_CHILD_FILES_H
#define MOSIX_CKPT_CHECKPOINT_CHILD_FILES_H

#include <signal.h>
#include <unistd.h>

#include "ckpt/checkpoint/series.h"

#define CHILD_FILE_INFIX ".child-"
/* The guest sends this when the cut is complete. */
#define CHILD_FILES_SIGNAL SIGUSR1

/* Returns the number of the file that a member got as its standard output, or 0. */
static inline uint64_t member_output_inode(const Mosix__JobSpec *spec)
{
	for (size_t i = 0; i < spec->n_descriptors; i++)
		if (spec->descriptors[i]->number == STDOUT_FILENO)
			return spec->descriptors[i]->inode;
	return 0;
}

/* A restore leads only the root's output file elsewhere (ckpt/files/saved_output.h). */
static inline bool child_keeps_output(const Mosix__JobSpec *child, const Mosix__JobSpec *root)
{
	return !member_output_inode(root) ||
	       member_output_inode(child) != member_output_inode(root);
}

/* Returns NAME for the @name of a child's file. */
struct series_name child_files_root_name(const char *name);
/* Opens each file that @head lists. Returns 0, or a negative errno with a message in @e. */
int child_files_check(const struct series *s, const Mosix__CheckpointHead *head, struct err *e);
/* Blocks CHILD_FILES_SIGNAL. */
void child_files_expect(void);
/* Waits for it, then calls child_files_check(). */
int child_files_await(const struct series *s, const Mosix__CheckpointHead *head, struct err *e);
/* Removes the files that @head lists. A signal handler may call it. */
void child_files_remove(const struct series *s, const Mosix__CheckpointHead *head);
/* Removes the files that no head lists, in any file whose name begins with NAME. */
void child_files_sweep(const struct series *s);

#endif
