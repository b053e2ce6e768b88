/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leads a job from a checkpoint to the standard output of its new mosix-run. If the saved job wrote
 * a file itself, mosix-init has kept the unused pipe to the guest as its descriptor 1, and the file
 * as 2; otherwise both are /dev/null. The restored processes get the pipe wherever they had the
 * file open for writing, or with O_PATH like the deputy of a child (cli/run/user/output_file.h).
 */
#ifndef MOSIX_CKPT_FILES_SAVED_OUTPUT_H
#define MOSIX_CKPT_FILES_SAVED_OUTPUT_H

#include <sys/types.h>

#include "ckpt/worker.pb-c.h"
#include "common/err.h"

/* Edits the images, and the list of open files in @extra. Returns 0 or a negative errno. */
int saved_output_redirect(int images, Worker__Extra *extra);

/* The next two are for a job that keeps its file instead. They return 0 or a negative errno. */

/* Gets the file's size from the unchanged images. Without a file that is 0, or a failure. */
int saved_output_size(int images, bool needs_file, uint64_t *ret, struct err *e);
/* Fails if the restored job's file is shorter than @size: the job would leave a hole in it. */
int saved_output_check(pid_t init, uint64_t size, struct err *e);

#endif
