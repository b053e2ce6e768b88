/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates, maps and removes the files of jobs' logs; see file.h. */
#include "common/change_log/file.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"

struct log_path {
	char s[sizeof(CHANGE_LOG_DIR "/") + JOBID_TEXT_MAX];
};

static struct log_path path_of(uint64_t job)
{
	struct log_path path;

	snprintf(path.s, sizeof(path.s), CHANGE_LOG_DIR "/%s", jobid_str(job).s);
	return path;
}

static struct change_log *map_file(int fd)
{
	struct change_log *l;
	struct stat st;

	if (fd < 0 || fstat(fd, &st) < 0 || st.st_size < (off_t)sizeof(*l))
		return NULL;
	l = mmap(NULL, sizeof(*l), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	return l == MAP_FAILED ? NULL : l;
}

/* It writes the file, because a store into a hole would be fatal if /run is full. */
struct change_log *change_log_create(uint64_t job, uint32_t uid)
{
	const struct change_log empty = {.uid = uid};
	const struct log_path path = path_of(job);
	_cleanup_fd_ int fd = -1;
	struct change_log *l;

	(void)mkdir(CHANGE_LOG_DIR, 0700);
	fd = open(path.s, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	l = fd >= 0 && fd_write_full(fd, &empty, sizeof(empty)) == 0 ? map_file(fd) : NULL;
	if (!l)
		(void)unlink(path.s);
	return l;
}

struct change_log *change_log_map(uint64_t job)
{
	_cleanup_fd_ int fd = open(path_of(job).s, O_RDWR | O_CLOEXEC);

	return map_file(fd);
}

void change_log_unmap(struct change_log *l)
{
	if (l)
		munmap(l, sizeof(*l));
}

void change_log_remove(struct change_log *l, uint64_t job)
{
	if (!l)
		return;
	l->is_open = false;
	l->is_over = true;
	(void)unlink(path_of(job).s);
}
