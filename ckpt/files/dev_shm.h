/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves the contents of the job's /dev/shm, in the worker. The mount is external to criu, which
 * would run tar and gzip for each tmpfs, even an empty one; that takes longer than the rest of a
 * small job's move.
 */
#ifndef MOSIX_CKPT_FILES_DEV_SHM_H
#define MOSIX_CKPT_FILES_DEV_SHM_H

#include <sys/types.h>

#include "common/err.h"

struct briefing;

struct shm_job {
	const char *dir; /* where the job's /dev/shm is mounted in the worker's namespace */
	int images;
	const struct briefing *briefing; /* gives tar the rights of the job's user */
	int hidden_fd;      /* source: the pages to leave out (ckpt/criu/hidden_pages.h) */
	const char *cgroup; /* destination: the job's, so that the files count as its memory */
};

/*
 * Starts packing the files into the image directory. Returns the pid to pass to shm_pack_wait(),
 * which waits for it; 0 if there are none; or a negative errno.
 */
pid_t shm_pack(const struct shm_job *job, struct err *e);
int shm_pack_wait(const struct shm_job *job, pid_t pid, struct err *e);
/*
 * Saves the links that the dump has made, together with their files. criu makes them for open files
 * that have lost their first name, such as semaphores.
 */
int shm_pack_links(const struct shm_job *job, struct err *e);

/* Unpacks the saved files, if there are any, at the destination. */
int shm_unpack(const struct shm_job *job, struct err *e);

#endif
