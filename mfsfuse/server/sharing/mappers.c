/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches /proc, and asks each client that has the file open for writing. See mappers.h. */
#include "mfsfuse/server/sharing/mappers.h"

#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/mfs/ioctl.h"
#include "common/system/proc_files.h"
#include "mfsfuse/server/sharing/questions.h"
#include "mfsfuse/server/sharing/uses.h"
#include "mfsfuse/server/sharing/writers.h"

struct search {
	const struct session *asker;
	const struct mfs_fh *node;
};

static bool is_other_writer(struct session *s, const void *arg, struct mfs_fh *ret)
{
	const struct search *search = arg;

	*ret = *search->node;
	return s != search->asker && session_uses(s, ret) & MFS_USE_WRITE;
}

static int match_local_mapping(void *arg, const struct proc_file *file)
{
	const struct stat *st = arg;

	return file->mapped && file->writable && file->dev == st->st_dev && file->ino == st->st_ino;
}

bool mappers_exist(const struct session *asker, const struct mfs_fh *node, int fd)
{
	struct stat st;

	if (fd >= 0 && fstat(fd, &st) == 0 && proc_files_of_others(match_local_mapping, &st) != 0)
		return true;
	return questions_ask(MFS_ASK_MAPPED, 0, is_other_writer, &(struct search){asker, node});
}

static bool has_jobs_on_their_way(const struct mfs_fh *node, uint64_t asking_job)
{
	return questions_ask(MFS_ASK_HOME, asking_job, is_other_writer,
			     &(struct search){NULL, node});
}

bool mappers_call_home(int fd)
{
	const int64_t end_ms = clock_ms() + MFS_GATHER_SECONDS * 1000;
	bool has_called = false;
	struct mfs_fh node;

	while (writers_find_mappable(fd, &node)) {
		if (clock_ms() >= end_ms || !has_jobs_on_their_way(&node, 0))
			return has_called && writers_wait_until_mappable(fd, NULL);
		has_called = true;
		usleep(MFS_GATHER_PAUSE_US);
	}
	return true;
}

/* A job can stay with the jobs on its node that cannot come, unless another one has come here. */
static enum mfs_gathering judge_neighbours(int fd)
{
	const unsigned int uses = uses_find_local_writers(fd);

	if (uses & MFS_USE_GUESSED)
		return MFS_GATHER_WAIT;
	return uses & MFS_USE_WRITE ? MFS_GATHER_REFUSED : MFS_GATHER_NEEDLESS;
}

enum mfs_gathering mappers_gather(const struct session *asker, const struct served_file *f,
				  uint64_t job, bool has_neighbours)
{
	if (has_jobs_on_their_way(&f->node, job))
		return MFS_GATHER_WAIT;
	if (!writers_wait_until_mappable(f->fd, asker))
		return MFS_GATHER_REFUSED;
	return has_neighbours ? judge_neighbours(f->fd) : MFS_GATHER_DONE;
}
