/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds the FUSE mounts that admit only their owner's processes, as sshfs and rclone make them by
 * default. Linux checks the real user there, so mosix-mfsd cannot serve them to other nodes. If it
 * took the user's whole identity, that user could kill it.
 */
#ifndef MOSIX_JOB_CONTAINER_PRIVATE_MOUNTS_H
#define MOSIX_JOB_CONTAINER_PRIVATE_MOUNTS_H

#include "common/err.h"
#include "proto/mosix.pb-c.h"

enum private_mount { PRIVATE_MOUNT_NONE, PRIVATE_MOUNT_PRESENT, PRIVATE_MOUNT_NAMED };

/*
 * Finds a mount for which the job must stay at home, and gives the reason for the user. Any of
 * its user's mounts counts, unless the user has named nodes for the job. Then only one counts in
 * which the job's directory, output or a word of its command lies. Call it at home.
 */
enum private_mount private_mounts_find(const Mosix__JobSpec *s, struct err *ret);

#endif
