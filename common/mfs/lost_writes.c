/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps a directory of records for each job that has any; see lost_writes.h. */
#include "common/mfs/lost_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/safe_text.h"

#define TOP "/run/mosix/lost-writes"

struct path {
	char s[sizeof(TOP) + JOBID_TEXT_MAX + 24];
};

static struct path directory_of(uint64_t job)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%s", jobid_str(job).s);
	return p;
}

static struct path record_of(uint64_t job, uint64_t file)
{
	struct path p;

	snprintf(p.s, sizeof(p.s), TOP "/%s/%" PRIx64, jobid_str(job).s, file);
	return p;
}

int lost_writes_add(uint64_t job, uint64_t file, const char *text)
{
	(void)mkdir(TOP, 0700);
	(void)mkdir(directory_of(job).s, 0700);
	return symlink(text, record_of(job, file).s) < 0 && errno != EEXIST ? -errno : 0;
}

void lost_writes_remove(uint64_t job, uint64_t file)
{
	(void)unlink(record_of(job, file).s);
}

static int open_records(uint64_t job, DIR **ret)
{
	return fd_opendir(AT_FDCWD, directory_of(job).s, ret) < 0 ? -1 : dirfd(*ret);
}

bool lost_writes_find(uint64_t job, struct err *ret)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	const int fd = open_records(job, &dir);

	while (fd >= 0 && (e = readdir(dir))) {
		char text[ERR_MAX] = "";

		if (readlinkat(fd, e->d_name, text, sizeof(text) - 1) > 0) {
			err_set(ret, 0, "%s", text_make_safe(text));
			return true;
		}
	}
	return false;
}

void lost_writes_forget(uint64_t job)
{
	_cleanup_dir_ DIR *dir = NULL;
	const struct dirent *e;
	const int fd = open_records(job, &dir);

	if (fd < 0)
		return;
	while ((e = readdir(dir)))
		(void)unlinkat(fd, e->d_name, 0);
	(void)rmdir(directory_of(job).s);
}
