/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out how an automatic child works. Both functions run in the inspector, once a sample. */
#ifndef MOSIX_JOB_GUEST_MEASURE_CHILD_WORK_H
#define MOSIX_JOB_GUEST_MEASURE_CHILD_WORK_H

#include "job/container/usage.h"
#include "job/guest/job_copy.h"

/* True if the child has computed since the last call, and has talked too little to need home. */
bool child_work_is_quiet(const struct job_copy *c, const struct usage_numbers *n);
/* True if several of its processes have computed and waited for a CPU, in the last few samples. */
bool child_work_is_crowded(const struct job_copy *c, const struct usage_numbers *n);

#endif
