/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A job's look into the /proc of its home (job/guest/proc/served.h). */
#ifndef MOSIX_JOB_NAMES_PROCESSES_H
#define MOSIX_JOB_NAMES_PROCESSES_H

#include <sys/types.h>

#include "common/pack.h"

constexpr size_t PROCESS_CONTENTS_MAX = 768 << 10;

/* The files of a process or thread that a job may read. The first two have these indexes. */
enum { PROCESS_ITSELF = 0, PROCESS_THREADS = 1, PROCESS_FILES = 22 };
constexpr size_t PROCESS_TIMES = 4; /* as in struct tms */

struct process_file {
	const char *name;
	mode_t mode;
	bool is_account; /* see job/guest/proc/accounts.h */
};

extern const struct process_file process_files[PROCESS_FILES];

/* Names /proc/@pid[/task/@tid]/@file. With @pid 0 and PROCESS_THREADS it names /proc. */
struct process_query {
	uint32_t pid, tid;
	uint32_t file;
	uint32_t wants_contents;
	uint32_t deputy;     /* the job would take its helpers for children, so they are hidden */
	uint32_t wants_real; /* the account of the real process, if another job has that */
	uint32_t is_deputy;  /* the stand-in is not at home, but in the asking job */
};

/* The contents follow. Those of /proc and of PROCESS_THREADS are PIDs, each by pack_u32(). */
struct process_answer {
	uint32_t error, uid, gid, time;
	uint64_t is_real, earlier_ticks[PROCESS_TIMES]; /* before the last move of a real process */
};

bool processes_parse(const uint8_t *data, size_t len, struct process_query *ret);
/* Appends the contents to @ret, if the query wants them. */
struct process_answer processes_read(const struct process_query *q, struct packer *ret);
/* Answers the query in @data for home's /proc, with the caller's rights. Returns false if it is not
 * valid. */
bool processes_answer(const uint8_t *data, size_t len, struct packer *ret);

#endif
