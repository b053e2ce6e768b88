/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells mosixctl logs which file a job of this home writes to. */
#ifndef MOSIX_DAEMON_API_JOB_OUTPUT_H
#define MOSIX_DAEMON_API_JOB_OUTPUT_H

#include <stdint.h>

struct mosixd;
struct requester;

/* Returns false, without an answer, if the job waits in the queue or @who has no such job. */
bool job_output_answer(struct mosixd *d, const struct requester *who, uint64_t job);

#endif
