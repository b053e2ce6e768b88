/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps "find -xdev", "rm --one-file-system" and the like out of a node's other file systems.
 *
 * These programs compare device numbers, but Linux gives all files of a FUSE connection the same
 * one; only virtiofs may announce submounts. So the top directory of a file system does not open
 * for such a command, unless its walk begins there. An empty listing would be worse than an error:
 * rsync --delete would believe it.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_MOUNT_EDGES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_MOUNT_EDGES_H

#include "mfsfuse/client/base/mounts.h"

/* Refuses with EXDEV and tells the job's user, or calls client_opendir(). */
void mount_edges_opendir(fuse_req_t req, fuse_ino_t ino, struct fuse_file_info *fi);

#endif
