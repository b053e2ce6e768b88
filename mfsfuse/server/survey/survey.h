/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A thread of mosix-mfsd keeps track of who may change the system trees, so that mosixd knows which
 * of them are sealed for a job's user (doc/files.md). It learns of a new right at once, and
 * of a lost one within a day.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SURVEY_SURVEY_H
#define MOSIX_MFSFUSE_SERVER_SURVEY_SURVEY_H

#include "mfsfuse/server/survey/findings.h"
#include "proto/mosix.pb-c.h"

/* Starts or ends the survey. Only one thread may call this. */
void survey_enable(bool on);

struct survey_message {
	Mosix__TreeSurvey m;
	uint64_t version; /* rises when the findings may have changed */
	Mosix__TreeWriter rows[FINDINGS_WRITERS_MAX], *list[FINDINGS_WRITERS_MAX];
};

/* Describes the latest findings, and whether they cover all changes up to this call. */
void survey_describe(struct survey_message *ret);

#endif
