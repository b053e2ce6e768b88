/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches /proc, and asks each client that has the file open for writing. See mappers.h. */
#include "mfsfuse/server/sharing/mappers.h"

#include "common/mfs_ioctl.h"
#include "common/system/proc_files.h"
#include "mfsfuse/server/sharing/questions.h"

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
	return questions_ask(MFS_ASK_MAPPED, is_other_writer, &(struct search){asker, node});
}
