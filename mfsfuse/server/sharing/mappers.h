/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets mosix-mfsd find out whether any program really has a file mapped. Only the program's own
 * node can see that. Only the processes of one node share a file's pages, so jobs that may map a
 * file are called home when somebody else wants to.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SHARING_MAPPERS_H
#define MOSIX_MFSFUSE_SERVER_SHARING_MAPPERS_H

#include "common/mfs/ioctl.h"
#include "mfsfuse/server/session/served_file.h"
#include "mfsfuse/server/session/session.h"

/*
 * True if a program on a node other than that of @asker shares memory through the file @fd. If this
 * node itself asks, @asker is NULL and @fd is -1. Waits up to two seconds; a client that does not
 * answer counts as having no mapping.
 */
bool mappers_exist(const struct session *asker, const struct mfs_fh *node, int fd);
/*
 * Calls home the jobs that may map the file @fd, and waits for them. Returns true if a process of
 * this node may map it then. A gate may call this.
 */
bool mappers_call_home(int fd);
/* Answers MFS_OP_GATHER. */
enum mfs_gathering mappers_gather(const struct session *asker, const struct served_file *f,
				  uint64_t job, bool has_neighbours);

#endif
