/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the options and lines of mosix-batch before anything runs. */
#ifndef MOSIX_CLI_BATCH_REVIEW_H
#define MOSIX_CLI_BATCH_REVIEW_H

#include "cli/batch/batch.h"

/*
 * Returns -EINVAL if the input is a script, whose lines would do harm if each ran by itself. It has
 * then printed the reason, and @e says what to do.
 */
int batch_refuse_script(struct batch *b, struct err *e);
/* Warns of what will not work as the user seems to expect. */
void batch_warn(struct batch *b);

#endif
