/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The folders of jobs with mosix-run --scratch, on this node's disk. A copy's folder is its user's,
 * but lies in one that only root may enter, so that only the job's mount leads there. All functions
 * may wait for a disk.
 *
 * By default that disk also holds CONF_STATE, and a job may fill it. So before such a job starts,
 * some room and inodes are set aside for the records of other jobs.
 */
#ifndef MOSIX_JOB_SCRATCH_FOLDER_H
#define MOSIX_JOB_SCRATCH_FOLDER_H

#include <sys/types.h>

#include "common/config/settings.h"
#include "common/err.h"

#define SCRATCH_MARKS CONF_RUN "/scratch-marks" /* see daemon/copies/scratch.h */
#define SCRATCH_GONE CONF_SCRATCH "/gone"       /* holds the folders that are being deleted */

/* CONF_SCRATCH_DISK may be a disk that users can write, so a user might have made CONF_SCRATCH. */
bool scratch_top_is_ours(void);
/* Creates the folder @path in CONF_SCRATCH, and fills up the reserve. */
int scratch_folder_create(const char *path, uid_t uid, gid_t gid, struct err *e);
/* Gives up as much of the reserve as a write of @bytes to CONF_STATE needs. */
void scratch_reserve_release(size_t bytes);

#endif
