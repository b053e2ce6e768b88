/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Applies daemon/base/admission.h at a job's home: when a caller asks for the job, and again
 * whenever home orders a copy of it. A job that has waited thus gets only the rights that its user
 * still has. A refusal ends no such job, because the user database may merely be out of order.
 */
#ifndef MOSIX_DAEMON_HOME_START_JOB_ADMISSION_H
#define MOSIX_DAEMON_HOME_START_JOB_ADMISSION_H

#include "daemon/home/jobs.h"

/*
 * Checks the caller of a new job, whose IDs @s has already, and may take groups out of @s. Returns
 * 0, or a negative errno with @e set.
 */
int job_admit_caller(const struct client *c, Mosix__JobSpec *s, struct err *e);
/* The same for a job that has waited and not run yet. */
int job_admit_later(struct mosixd *d, Mosix__JobSpec *s, struct err *e);
/*
 * Returns false if home may order the copy now. Otherwise it calls @go_on later, or fails the
 * start, resume or recovery. A refused --on-end command waits as a starting job, where `ps` shows
 * it.
 */
bool job_admission_wait(struct job *j, void (*go_on)(struct job *j));
void job_admission_free(struct mosixd *d);

#endif
