/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The worker's part in restoring kept files (list.h). mosix-store adds its list to criu's images,
 * and the contents of each KEPT_COPY (plan.h).
 */
#ifndef MOSIX_CKPT_KEPT_OUTCOME_H
#define MOSIX_CKPT_KEPT_OUTCOME_H

#include "ckpt/kept/list.h"
#include "common/pack.h"

#define KEPT_LIST_IMAGE "kept.img"
#define KEPT_COPY_IMAGE "kept-%zx.img" /* with the file's index in the list */

/* Only reads the list in the image @name; otherwise like the next. */
int kept_outcome_read(int images, const char *name, Kept__List **ret);
/*
 * Reads the list and adapts criu's images to it, before ghost_files_prepare(). Leaves *@ret alone
 * if the checkpoint keeps no files. Returns 0 or a negative errno.
 */
int kept_outcome_take(int images, Kept__List **ret);
/*
 * True if mosix-store has approved this file under this name. @path is NULL for a file that has
 * lost its name, as one does that criu opens through a temporary link.
 */
bool kept_outcome_is_approved(const void *list, const char *path, uint64_t inode);
/* Packs @f for WITNESS_LIST if it comes back, or if it has changed. */
void kept_name_for_witness(const Kept__File *f, struct packer *p);

#endif
