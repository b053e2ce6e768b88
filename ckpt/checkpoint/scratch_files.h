/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the files that a job has made and closed, and may open again: the runs of sort(1), the
 * files between the passes of a compiler, the directory of "mktemp -d". Nothing records them while
 * the job runs, so that a job which is never saved pays nothing. A file counts as the job's if
 *
 * - it lies in /tmp, /var/tmp, or the $TMPDIR or working directory of one of the job's processes,
 * - it belongs to the job's user and was born after the job's first start, and
 * - its name is in the job's memory (ckpt/memory/name_search.h). For a numbered regular file in a
 *   temporary directory, a pattern such as "part$i" will do.
 *
 * Below such a directory the names do not matter. In an older directory they do, and so does that
 * directory's own. /mfs and some other file systems report no time of birth; there the last change
 * stands in, and a directory is as old as its oldest entry.
 *
 * This can be wrong. So a restore rolls such a file back only if the job alone has changed it, or
 * with --roll-back if it looks like the work of mktemp(1).
 */
#ifndef MOSIX_CKPT_CHECKPOINT_SCRATCH_FILES_H
#define MOSIX_CKPT_CHECKPOINT_SCRATCH_FILES_H

#include "ckpt/checkpoint/saved_job.h"

/* Adds them to the job's list, with a warning if they are too many. Returns 0 or a negative errno.
 */
int scratch_files_add(const struct saved_job *job);

#endif
