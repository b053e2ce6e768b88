/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Copies whole files that the restored job may write over, with the user's rights. A job may list
 * its directories, so the copies lie apart: below one new directory beside the checkpoint, each
 * under its full path and with a "~", so that find -name misses it.
 */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_COPIES_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_COPIES_H

#include "mfsfuse/server/tracker/plan.h"

#define COPIES_PREFIX ".mosix-later-"

/* The first call sets p->copies_dir. Returns 0 or a negative errno. */
int copies_add(struct plan *p, const struct local_file *f);
void copies_remove(struct plan *p);

#endif
