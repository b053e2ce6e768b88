/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A lent file is the deputy's own open file, which a job has at home in place of a stream's pipe
 * (job/guest/lent_files.h). It lies on the deputy's mount, which the job reaches by no path. So the
 * mount tells it from the job's own opens of the same file, except for those through /dev/fd.
 */
#ifndef MOSIX_COMMON_FILES_LENT_FILE_H
#define MOSIX_COMMON_FILES_LENT_FILE_H

#include <fcntl.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/kcmp.h>

#include "common/files/identity.h"

#define LENT_MAX 34 /* of one job */

/* The structure has no padding, and goes into messages as it is. */
struct lent_file {
	uint64_t mount, device, inode;
	uint64_t pipe;          /* the inode number of the stream's pipe */
	int32_t deputy, number; /* its PID on this node, and its descriptor */
};

/* Gets the attributes that identify a lent file, without asking a file server. */
static inline bool lent_file_stat(int fd, struct statx *ret)
{
	return syscall(SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
		       STATX_TYPE | STATX_INO | STATX_MNT_ID, ret) == 0;
}

static inline struct lent_file lent_file_from(const struct statx *st)
{
	return (struct lent_file){
		.mount = st->stx_mnt_id, .device = file_dev(st), .inode = st->stx_ino};
}

/* True if the descriptor @number of @pid is the deputy's open file, and not a further one. */
static inline bool lent_file_is_shared(const struct lent_file *f, pid_t pid, int number)
{
	return syscall(SYS_kcmp, f->deputy, pid, KCMP_FILE, f->number, number) == 0;
}

/*
 * Returns the entry for the descriptor @number of @pid, which has the attributes @st; or NULL. Two
 * streams may go to one file, each with its own offset.
 */
static inline const struct lent_file *lent_file_find(const struct lent_file *all, size_t count,
						     const struct statx *st, pid_t pid, int number)
{
	const struct lent_file *found = nullptr;

	for (const struct lent_file *f = all; f < all + count; f++)
		if (f->mount == st->stx_mnt_id && f->device == file_dev(st) &&
		    f->inode == st->stx_ino && (!found || lent_file_is_shared(f, pid, number)))
			found = f;
	return found;
}

#endif
