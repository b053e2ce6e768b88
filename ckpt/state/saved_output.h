/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads a job from a checkpoint to the standard output of its new mosix-run. If the saved job wrote
 * a file itself, mosix-init has kept the unused pipe to the guest as its descriptor 1, and the file
 * as 2; otherwise both are /dev/null. The restored processes get the pipe wherever they had the
 * file open for writing.
 */
#ifndef MOSIX_CKPT_STATE_SAVED_OUTPUT_H
#define MOSIX_CKPT_STATE_SAVED_OUTPUT_H

#include "ckpt/worker.pb-c.h"

/* Edits the images, and the list of open files in @extra. Returns 0 or a negative errno. */
int saved_output_redirect(int images, Worker__Extra *extra);

#endif
