/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Fetches a program's profile and what it names, before a user's first job with that program starts
 * on this node (doc/files.md). The guest waits in an ioctl, where it holds no lock that a
 * recall would need.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_FIRST_RUN_PREFETCH_H
#define MOSIX_MFSFUSE_CLIENT_FIRST_RUN_PREFETCH_H

#include "common/mfs_ioctl.h"
#include "mfsfuse/client/client.h"

/* Answers root's MFS_IOC_START. */
void prefetch_start(fuse_req_t req, const struct mfs_start *start);

#endif
