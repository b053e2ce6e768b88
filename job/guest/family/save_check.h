/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds what keeps only a frozen member of a family from being saved. It runs in an inspector. */
#ifndef MOSIX_JOB_GUEST_FAMILY_SAVE_CHECK_H
#define MOSIX_JOB_GUEST_FAMILY_SAVE_CHECK_H

#include "common/err.h"
#include "job/guest/job_copy.h"

/* Returns 0, or a negative errno with the reason in @e. */
int save_check_member(const struct job_copy *c, struct err *e);

#endif
