/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job's look into the /proc of its home (job/guest/proc/served.h). */
#ifndef MOSIX_JOB_NAMES_PROCESSES_H
#define MOSIX_JOB_NAMES_PROCESSES_H

#include <sys/types.h>

#include "common/pack.h"

constexpr size_t PROCESS_CONTENTS_MAX = 768 << 10;

/* The files of a process or thread that a job may read. The first two have these indexes. */
enum { PROCESS_ITSELF = 0, PROCESS_THREADS = 1, PROCESS_FILES = 20 };

struct process_file {
	const char *name;
	mode_t mode;
};

extern const struct process_file process_files[PROCESS_FILES];

/* Names /proc/@pid[/task/@tid]/@file. With @pid 0 and PROCESS_THREADS it names /proc. */
struct process_query {
	uint32_t pid, tid;
	uint32_t file;
	uint32_t wants_contents;
	uint32_t deputy; /* the job would take its helpers for children, so they are hidden */
};

/* The contents follow. Those of /proc and of PROCESS_THREADS are PIDs, each by pack_u32(). */
struct process_answer {
	uint32_t error, uid, gid, time;
};

/* Answers the query in @data with the caller's rights. Returns false if it is not valid. */
bool processes_answer(const uint8_t *data, size_t len, struct packer *ret);

#endif
