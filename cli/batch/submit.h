/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosix-batch --detach: hands the lines to the queue, and prints the numbers of their jobs. */
#ifndef MOSIX_CLI_BATCH_SUBMIT_H
#define MOSIX_CLI_BATCH_SUBMIT_H

#include "cli/batch/batch.h"

/*
 * Stops at the first refusal, or at a signal, which it stores in b->signal. It then says which
 * lines are queued. Returns 0, or -errno with a message in @e.
 */
int batch_submit(struct batch *b, struct err *e);

#endif
