/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Parses the Standard Workload Format: a job in each line, as 18 numbers; -1 means unknown. */
#include "sim/queue/swf.h"

#include <math.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/text_file.h"
#include "policy/queue/rules.h"

#define BYTES_MAX ((size_t)1 << 30)

enum field {
	SUBMIT = 1,
	RUN = 3,
	CPUS = 4,
	MEMORY = 6,
	REQUESTED_CPUS = 7,
	REQUESTED_TIME = 8,
	REQUESTED_MEMORY = 9,
	STATUS = 10,
	USER = 11,
	FIELDS_USED = 12,
};

/* Returns 1 for a job, 0 for a line to skip, or -EINVAL. */
static int parse_job(const char *line, struct swf_job *ret, struct err *e)
{
	double f[FIELDS_USED], cpus;

	for (int i = 0; i < FIELDS_USED; i++) {
		char *end;

		if (!*line)
			return err_set(e, -EINVAL, "the line ends after %d of 18 fields", i);
		f[i] = strtod(line, &end);
		if (end == line || (*end && *end != ' ') || !isfinite(f[i]))
			return err_set(e, -EINVAL, "field %d is not a number", i + 1);
		line = end;
	}
	cpus = f[CPUS] >= 1 ? f[CPUS] : f[REQUESTED_CPUS];
	if (f[SUBMIT] > SWF_SECONDS_MAX || f[RUN] > SWF_RUN_MAX_S || cpus > SWF_CPUS_MAX ||
	    f[USER] > UINT32_MAX)
		return err_set(e, -EINVAL,
			       "a time, the number of processors or the user is too large");
	/* The states 2 to 4 mark parts of a job, which also has a line for the whole. */
	if (f[SUBMIT] < 0 || f[RUN] < 0 || cpus < 1 || (f[STATUS] >= 2 && f[STATUS] <= 4))
		return 0;
	ret->submit_s = f[SUBMIT];
	ret->run_s = f[RUN];
	ret->requested_s = fmax(0, f[REQUESTED_TIME]);
	ret->kib_per_cpu = fmax(0, fmax(f[MEMORY], f[REQUESTED_MEMORY]));
	ret->cpus = (uint32_t)cpus;
	ret->user = (uint32_t)fmax(0, f[USER]);
	return 1;
}

static int compare_jobs(const void *x, const void *y)
{
	const struct swf_job *a = x, *b = y;

	return a->submit_s != b->submit_s ? COMPARE(a->submit_s, b->submit_s)
					  : COMPARE(a->line, b->line);
}

int swf_parse(const char *name, char *text, struct swf *ret, struct err *e)
{
	_cleanup_free_ struct swf_job *jobs = NULL;
	size_t count = 0, capacity = 0, skipped = 0;

	for (uint32_t number = 1; text; number++) {
		struct swf_job job = {.line = number};
		char *line = strsep(&text, "\n");
		int r;

		line[strcspn(line, ";#")] = '\0';
		line = text_trim(line);
		if (!*line)
			continue;
		r = parse_job(line, &job, e);
		if (r < 0)
			return err_wrap(e, r, "%s:%u: not in the Standard Workload Format", name,
					number);
		if (!r)
			skipped++;
		else if (ARRAY_APPEND(jobs, capacity, count, job) < 0)
			return err_sys(e, -ENOMEM, "cannot read %s", name);
	}
	if (!count)
		return err_set(e, -EINVAL,
			       "%s has no job with a submission time, a run time and processors",
			       name);
	qsort(jobs, count, sizeof(*jobs), compare_jobs);
	*ret = (struct swf){steal_ptr(jobs), count, skipped};
	return 0;
}

int swf_read(const char *path, struct swf *ret, struct err *e)
{
	_cleanup_free_ char *text = NULL;
	int r;

	if (!strcmp(path, "-"))
		path = "/dev/stdin";
	r = text_read(path, BYTES_MAX, &text, e);
	if (r == -EINVAL)
		return err_set(e, r,
			       "%s is compressed, or otherwise not text; for a .gz file, run: zcat "
			       "FILE | mosix-sim --swf -",
			       path);
	if (r < 0)
		return r;
	return swf_parse(path, text, ret, e);
}
