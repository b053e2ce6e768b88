/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the files of write logs; see log_store.h. */
#include "mfsfuse/server/tracker/log_store.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fd.h"
#include "common/job_id.h"

#define LOGS_DIR CONF_STATE "/trails"
#define ALL_BYTES_MAX (256u << 20)

static int open_directory(const char *path)
{
	(void)mkdir(path, 0700);
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

struct log_name log_store_name(uid_t uid, uint64_t first_start_usec)
{
	struct log_name name = {0};

	snprintf(name.s, sizeof(name.s), "%u-%" PRIu64, uid, first_start_usec);
	return name;
}

void log_store_read(const struct log_name *name, struct write_log *ret)
{
	_cleanup_fd_ int dir = open_directory(LOGS_DIR);
	_cleanup_free_ char *data = NULL;
	size_t len;

	if (dir >= 0 && file_read_at(dir, name->s, ALL_BYTES_MAX, &data, &len) >= 0)
		(void)write_log_unpack(ret, (struct unpacker){.data = (uint8_t *)data, .len = len});
}

bool log_store_write(const struct log_name *name, const struct packer *packed)
{
	_cleanup_fd_ int dir = open_directory(LOGS_DIR);

	if (dir < 0)
		return false;
	if (!packed->failed && file_replace_at(dir, name->s, packed->data, packed->len, 0600) == 0)
		return true;
	if (unlinkat(dir, name->s, 0) == 0)
		(void)fsync(dir);
	return false;
}

struct stored {
	char name[64];
	time_t written;
	uint64_t bytes;
};

static int newest_first(const void *a, const void *b)
{
	const struct stored *x = a, *y = b;

	return (x->written < y->written) - (x->written > y->written);
}

void log_store_prune(void)
{
	_cleanup_free_ struct stored *all = NULL;
	_cleanup_dir_ DIR *dir = opendir(LOGS_DIR);
	const int fd = dir ? dirfd(dir) : -1;
	size_t count = 0, room = 0;
	const struct dirent *e;
	uint64_t bytes = 0;
	struct stat st;

	while (fd >= 0 && (e = readdir(dir)) && ARRAY_RESERVE(all, room, count + 1) == 0) {
		if (fstatat(fd, e->d_name, &st, 0) < 0 || !S_ISREG(st.st_mode))
			continue;
		all[count] = (struct stored){"", st.st_mtime, (uint64_t)st.st_size + 4096};
		snprintf(all[count++].name, sizeof(all->name), "%.63s", e->d_name);
	}
	if (count)
		qsort(all, count, sizeof(*all), newest_first);
	for (size_t i = 0; i < count; i++) {
		bytes += all[i].bytes;
		if (bytes > ALL_BYTES_MAX)
			(void)unlinkat(fd, all[i].name, 0);
	}
}

void log_store_list(uint64_t job, const struct log_name *name)
{
	_cleanup_fd_ int dir = open_directory(WITNESS_JOBS);

	if (dir >= 0 && name)
		(void)!symlinkat(name->s, dir, jobid_str(job).s);
	else if (dir >= 0)
		(void)unlinkat(dir, jobid_str(job).s, 0);
}

void log_store_each_listed(void (*visit)(const struct log_name *name))
{
	_cleanup_dir_ DIR *dir = opendir(WITNESS_JOBS);
	const int fd = dir ? dirfd(dir) : -1;
	const struct dirent *e;

	while (fd >= 0 && (e = readdir(dir))) {
		struct log_name name = {0};

		if (readlinkat(fd, e->d_name, name.s, sizeof(name.s) - 1) > 0)
			visit(&name);
	}
}
