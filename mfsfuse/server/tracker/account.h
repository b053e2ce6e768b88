/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the user what a plan does, and what it is unsure of. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_ACCOUNT_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_ACCOUNT_H

#include "mfsfuse/server/tracker/plan.h"

/* Adds the lines to @out. */
void account_write(const struct plan *p, struct packer *out);

#endif
