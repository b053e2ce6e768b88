/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads a log in the Standard Workload Format of the Parallel Workloads Archive. */
#ifndef MOSIX_SIM_QUEUE_SWF_H
#define MOSIX_SIM_QUEUE_SWF_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define SWF_SECONDS_MAX 4e9
#define SWF_RUN_MAX_S 1e8
#define SWF_CPUS_MAX 1e8

struct swf_job {
	double submit_s, run_s;
	double requested_s, kib_per_cpu; /* 0: unknown */
	uint32_t cpus, user;
	uint32_t line;
};

struct swf {
	struct swf_job *jobs; /* at least one, sorted by submission; the caller frees them */
	size_t count;
	size_t skipped; /* lines of jobs that never ran, and of parts of jobs */
};

/* Both return 0, or a negative errno with a message. The @path "-" means standard input. */
int swf_read(const char *path, struct swf *ret, struct err *e);
/* Overwrites @text, which is in the form that text_read() returns. */
int swf_parse(const char *name, char *text, struct swf *ret, struct err *e);

#endif
