/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Adds the files to a plan that its write log does not name, but that the restored job may destroy:
 * the scratch files that have changed, and all files in a directory that the job may clear again.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_OTHER_FILES_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_OTHER_FILES_H

#include "mfsfuse/server/tracker/plan.h"

/* Follows plan_make(). Returns 0 or -ENOMEM. */
int other_files_add(struct plan *p);

#endif
