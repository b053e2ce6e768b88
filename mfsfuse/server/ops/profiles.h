/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the profiles of this home's programs on disk (doc/files.md). They are only hints, so
 * one that is damaged or missing counts as empty.
 */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_PROFILES_H
#define MOSIX_MFSFUSE_SERVER_OPS_PROFILES_H

#include "mfsfuse/server/session/request.h"

int op_get_profile(struct request *rq, struct reply *rp);
int op_add_profile(struct request *rq, struct reply *rp);

#endif
