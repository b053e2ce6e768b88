/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Says which system trees (common/files/system_trees.h) are sealed for a job of this home, from the
 * reports of mosix-mfsd (mfsfuse/server/survey/survey.h).
 */
#ifndef MOSIX_DAEMON_MFS_SEALED_TREES_H
#define MOSIX_DAEMON_MFS_SEALED_TREES_H

#include <stdint.h>

#include "proto/mosix.pb-c.h"

struct mosixd;

/* Keeps a copy of @m. That is NULL if there is no survey. */
void sealed_trees_take_survey(struct mosixd *d, const Mosix__TreeSurvey *m);
/* Returns the trees that were sealed for the user of @spec in the last report. */
uint32_t sealed_trees_of(const struct mosixd *d, const Mosix__JobSpec *spec);
/* Sets spec->sealed_trees for a new copy. Call it just after a barrier, which brings a report. */
void sealed_trees_update(const struct mosixd *d, Mosix__JobSpec *spec);

#endif
