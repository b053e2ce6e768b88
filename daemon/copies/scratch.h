/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names the scratch folders of copies (job/scratch/folder.h), without touching their
 * disk. A copy's guest creates the folder, and mosix-scratch deletes it.
 *
 * A folder is in use while a link in SCRATCH_MARKS, named after the copy, has the folder's name as
 * its text. No name is used twice, so a late deletion cannot hit a new folder.
 */
#ifndef MOSIX_DAEMON_COPIES_SCRATCH_H
#define MOSIX_DAEMON_COPIES_SCRATCH_H

#include "common/err.h"

#define SCRATCH_PATH_MAX 128

struct copy;
struct mosixd;

/* Chooses a folder for @c, and writes its path to @ret. */
int scratch_assign(struct copy *c, char ret[SCRATCH_PATH_MAX], struct err *e);
/* Has the folder of @c deleted in the background, if it has one. */
void scratch_discard(struct copy *c);
/* Gives an earlier daemon's folders to their copies, or deletes them. It needs all copies. */
void scratch_sweep(struct mosixd *d);

#endif
