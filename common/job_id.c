/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats and parses job numbers and the names of job cgroups; see job_id.h. */
#include "common/job_id.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/number.h"

struct jobid_text jobid_str(uint64_t job)
{
	struct jobid_text t;

	snprintf(t.s, sizeof(t.s), "%" PRIu32 ".%" PRIu32, jobid_home(job), jobid_seq(job));
	return t;
}

/* Parses a decimal number from 1 to UINT32_MAX, without sign, spaces or leading zeros. */
static int parse_part(const char **text, uint32_t *ret)
{
	uint64_t v;

	if (**text == '0' || !number_take(text, 10, &v) || v > UINT32_MAX)
		return -EINVAL;
	*ret = (uint32_t)v;
	return 0;
}

int jobid_parse(const char *text, uint64_t *ret)
{
	uint32_t home, seq;

	if (parse_part(&text, &home) < 0 || *text++ != '.')
		return -EINVAL;
	if (parse_part(&text, &seq) < 0 || *text)
		return -EINVAL;
	*ret = jobid_make(home, seq);
	return 0;
}

constexpr uint64_t ID_SEQS = ID_FIRST / ID_HOMES;

unsigned long long id_of_job(uint64_t job)
{
	return (jobid_seq(job) / ID_SEQS + 1) * ID_FIRST + jobid_home(job) * ID_SEQS +
	       jobid_seq(job) % ID_SEQS;
}

uint64_t job_of_id(uint64_t id)
{
	const uint64_t home = (id < ID_FIRST ? id : id / ID_SEQS) % ID_HOMES;
	const uint64_t seq =
		id < ID_FIRST ? id / ID_HOMES : (id / ID_FIRST - 1) * ID_SEQS + id % ID_SEQS;

	return home && seq && seq <= UINT32_MAX ? jobid_make((uint32_t)home, (uint32_t)seq) : 0;
}

bool jobid_from_group(const char *name, uint64_t *ret_job, uint32_t *ret_gen)
{
	uint32_t home, seq, gen;

	if (strncmp(name, JOB_USER_GROUP, strlen(JOB_USER_GROUP)) == 0) {
		name = strchr(name, '/');
		if (!name)
			return false;
		name++;
	}
	if (sscanf(name, "%" SCNu32 ".%" SCNu32 ".%" SCNu32, &home, &seq, &gen) != 3)
		return false;
	*ret_job = jobid_make(home, seq);
	*ret_gen = gen;
	return true;
}
