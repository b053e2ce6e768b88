/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names a link after the job and the number of the mark; see job_marks.h. */
#include "common/mfs/job_marks.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/safe_text.h"

#define TOP "/run/mosix/job-marks"
#define FRESH_SECONDS 3
#define DIGITS ((size_t)16) /* of each of a mark's numbers */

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

void job_mark_set_numbers(uint64_t job, enum job_mark mark, const struct job_numbers *numbers)
{
	char text[JOB_NUMBERS_MAX * DIGITS + 1];

	job_mark_clear(job, mark);
	for (size_t i = 0; i < numbers->count; i++)
		snprintf(text + i * DIGITS, DIGITS + 1, "%016" PRIx64, numbers->list[i]);
	if (numbers->count)
		job_mark_set(job, mark, text);
}

void job_mark_read_numbers(uint64_t job, enum job_mark mark, struct job_numbers *ret)
{
	char text[JOB_NUMBERS_MAX * DIGITS + 1];
	const ssize_t len = readlink(path_of(job, mark).s, text, sizeof(text) - 1);

	ret->count = len < 0 ? 0 : (size_t)len / DIGITS;
	for (size_t i = ret->count; i-- > 0;) {
		text[(i + 1) * DIGITS] = '\0';
		ret->list[i] = strtoull(text + i * DIGITS, NULL, 16);
	}
}

int job_mark_listen(uint64_t job, enum job_mark mark)
{
	_cleanup_fd_ int fd = -1;
	int r;

	(void)mkdir(TOP, 0700);
	fd = unix_listen(path_of(job, mark).s, 0600);
	r = fd < 0 ? fd : fd_set_nonblock(fd, true);
	return r < 0 ? r : steal_fd(&fd);
}

int job_mark_connect(uint64_t job, enum job_mark mark)
{
	_cleanup_fd_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path_of(job, mark).s);
	if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0)
		return -errno;
	return steal_fd(&fd);
}

void job_marks_forget(uint64_t job)
{
	for (int mark = 0; mark < JOB_MARKS; mark++)
		job_mark_clear(job, (enum job_mark)mark);
}
