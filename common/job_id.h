/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Job numbers, as all programs use them: (home node << 32 | sequence), with both parts at least 1.
 * Users see them as HOME.SEQ.
 */
#ifndef MOSIX_COMMON_JOB_ID_H
#define MOSIX_COMMON_JOB_ID_H

#include <stdint.h>

#define JOBID_TEXT_MAX 24

struct jobid_text {
	char s[JOBID_TEXT_MAX];
};

static inline uint64_t jobid_make(uint32_t home, uint32_t seq)
{
	return (uint64_t)home << 32 | seq;
}

static inline uint32_t jobid_home(uint64_t job)
{
	return (uint32_t)(job >> 32);
}

static inline uint32_t jobid_seq(uint64_t job)
{
	return (uint32_t)job;
}

/* Compares two job numbers, for qsort(). */
static inline int jobid_compare(const void *a, const void *b)
{
	const uint64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

/* Formats a job number. The text is returned by value, for use in printf(): jobid_str(job).s */
struct jobid_text jobid_str(uint64_t job);

/*
 * Each copy has a cgroup HOME.SEQ.GEN below the cgroup "jobs", either directly or inside a per-user
 * cgroup whose name is JOB_USER_GROUP followed by the uid.
 */
#define JOB_USER_GROUP "user-"
/*
 * Parses job and generation from the part of a cgroup's path that follows "jobs/". Returns false if
 * the cgroup does not belong to a job.
 */
bool jobid_from_group(const char *name, uint64_t *ret_job, uint32_t *ret_gen);

/*
 * Slurm's clients need an integer whose last digits count, because scripts take ports from them. So
 * job 2.17 has the *ID* 1'002'000'017: the millions of SEQ plus 1, HOME, and the rest of SEQ.
 */
constexpr uint32_t ID_HOMES = 1000;
constexpr uint64_t ID_FIRST = 1'000'000'000;

unsigned long long id_of_job(uint64_t job);
/* Returns 0 if there is no such job. A smaller number is an ID of 0.9, which stored jobs have told.
 */
uint64_t job_of_id(uint64_t id);

/* Parses "HOME.SEQ". Returns 0 or -EINVAL. */
int jobid_parse(const char *text, uint64_t *ret);

#endif
