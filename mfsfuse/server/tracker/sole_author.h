/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers WITNESS_CHECK: may a restore give these files their saved contents without being told? */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_SOLE_AUTHOR_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_SOLE_AUTHOR_H

#include "mfsfuse/server/tracker/plan.h"

/*
 * True if the job alone has changed each of the further files of @p since the checkpoint, and no
 * other program has one open for writing. @p needs no plan_make().
 */
bool job_is_sole_author(const struct plan *p);

#endif
