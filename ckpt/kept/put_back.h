/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out KEPT_PUT_BACK and KEPT_ROLL_BACK (plan.h) in mosix-store, with the user's rights.
 *
 * It first writes all contents to files without a name, so a full disk changes nothing. Each then
 * gets its name by link(2), which replaces no other file. A file that is rolled back gets a second
 * name, and loses the first by a rename. So after a crash each name leads to a whole file.
 */
#ifndef MOSIX_CKPT_KEPT_PUT_BACK_H
#define MOSIX_CKPT_KEPT_PUT_BACK_H

#include "ckpt/kept/plan.h"

struct put_back;

/* Works like contents_read() in ckpt/checkpoint/contents.h. */
typedef int put_back_read_fn(void *arg, const Kept__File *f, size_t piece, const uint8_t **ret,
			     struct err *e);

/* Borrows @restore, whose arg goes to @read too. Returns NULL when out of memory. */
struct put_back *put_back_new(const struct kept_restore *restore, put_back_read_fn *read);
void put_back_freep(struct put_back **p);

/* Sets File.new_inode. Returns 0, or a negative errno with a message in @e. */
int put_back_run(struct put_back *p, struct err *e);
/* Takes back what put_back_run() has done, except for files that somebody has changed since. */
void put_back_undo(struct put_back *p);

#endif
