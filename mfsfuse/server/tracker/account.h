/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells the user what a plan does, and what it is unsure of. */
#ifndef MOSIX_MFSFUSE_SERVER_TRACKER_ACCOUNT_H
#define MOSIX_MFSFUSE_SERVER_TRACKER_ACCOUNT_H

#include "common/err.h"
#include "mfsfuse/server/tracker/plan.h"

/* Returns 0 if the job may go on, or else -WITNESS_REFUSED with the first reason. */
int account_refuse(const struct plan *p, struct err *e);
/* Adds the lines to @out. */
void account_write(const struct plan *p, struct packer *out);

#endif
