/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a batch from overwriting what earlier ones have left in the directory of --output.
 *
 * Line N writes N.out, and an older file of that name moves to .replaced-K/. But the name stays
 * with its owner if that is a line which --state skips, a detached job that has not ended, or a
 * batch that still runs. Line N then writes N.2.out, N.3.out and so on.
 *
 * The functions return 0, or -errno with a message in @e. They do nothing without --output.
 */
#ifndef MOSIX_CLI_BATCH_OUTPUT_DIR_H
#define MOSIX_CLI_BATCH_OUTPUT_DIR_H

#include "cli/batch/batch.h"

/* Chooses the names of all lines. With --detach, other batches then wait until the close. */
int output_dir_open(struct batch *b, struct err *e);
/* Makes room for the files of @l. */
int output_dir_prepare(struct batch *b, struct batch_line *l, struct err *e);
/* Records that the job of @l, which is queued, owns its name. */
int output_dir_claim(struct batch *b, const struct batch_line *l, struct err *e);
void output_dir_close(struct batch *b);

#endif
