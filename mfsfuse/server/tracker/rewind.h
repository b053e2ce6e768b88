/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out a plan. All tails are on disk beside their files before the first one is cut, so
 * neither a crash nor a full disk loses a byte.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_REWIND_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_REWIND_H

#include "common/err.h"
#include "mfsfuse/server/tracker/plan.h"

/*
 * Changes no file if it returns a negative errno, or unless plan_may_undo(). A step that turns out
 * to be unsafe gets another verdict; the files that are cut by then stay so.
 */
int rewind_files(struct plan *p, const struct witness_request *m, struct err *e);

#endif
