/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names a link after the job and the number of the mark; see job_marks.h. */
#include "common/mfs/job_marks.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/job_id.h"
#include "common/safe_text.h"

#define TOP "/run/mosix/job-marks"
#define FRESH_SECONDS 3

struct path {
	char s[sizeof(TOP) + JOBID_TEXT_MAX + 12];
};

static struct path path_of(uint64_t job, enum job_mark mark)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%s-%d", jobid_str(job).s, (int)mark);
	return p;
}

void job_mark_set(uint64_t job, enum job_mark mark, const char *text)
{
	const struct path path = path_of(job, mark);

	if (!text)
		text = "set";
	if (symlink(text, path.s) < 0 && errno == ENOENT) {
		(void)mkdir(TOP, 0700);
		(void)!symlink(text, path.s);
	}
}

bool job_mark_is_set(uint64_t job, enum job_mark mark)
{
	struct stat st;

	return lstat(path_of(job, mark).s, &st) == 0;
}

void job_mark_clear(uint64_t job, enum job_mark mark)
{
	(void)unlink(path_of(job, mark).s);
}

bool job_mark_take(uint64_t job, enum job_mark mark, struct err *ret)
{
	const struct path path = path_of(job, mark);
	char text[ERR_MAX] = "";
	struct stat st;

	if (lstat(path.s, &st) < 0 || readlink(path.s, text, sizeof(text) - 1) < 0)
		return false;
	if (ret)
		err_set(ret, 0, "%s", text_make_safe(text));
	return unlink(path.s) == 0 && time(NULL) - st.st_mtime <= FRESH_SECONDS;
}

void job_marks_forget(uint64_t job)
{
	for (int mark = 0; mark < JOB_MARKS; mark++)
		job_mark_clear(job, (enum job_mark)mark);
}
