/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Reads the list and the contents of the files that a checkpoint keeps (ckpt/kept/list.h).
 *
 * Each number in File.pieces is the offset of a PIECE record, or 0 for a piece of zeroes. The
 * record lies on the shelf that File.shelf names (series.h), or else in the checkpoint itself, or
 * with PIECE_IN_BASE in its base.
 */
#ifndef MOSIX_CKPT_CHECKPOINT_CONTENTS_H
#define MOSIX_CKPT_CHECKPOINT_CONTENTS_H

#include "ckpt/checkpoint/series.h"
#include "ckpt/kept/list.h"

struct contents;

/* Borrows both arguments. Returns NULL when out of memory. */
struct contents *contents_new(const struct series *series, struct checkpoint_file *file);
void contents_freep(struct contents **c);

/*
 * Gets a piece of @f, which stays valid until the next call; or NULL for zeroes. Returns 0, or a
 * negative errno with a message in @e.
 */
int contents_read(struct contents *c, const Kept__List *list, const Kept__File *f, size_t piece,
		  const uint8_t **ret, struct err *e);
/* Reads all pieces that the plan (ckpt/kept/plan.h) needs. Returns the same. */
int contents_check(struct contents *c, const Kept__List *list, struct err *e);

#endif
