/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lists the directories of the sealed mount, for which the kernel sends no OPENDIR. A *lister*
 * stands for the open directory of one thread, and keeps its batch of entries for a moment.
 *
 * The kernel then caches every listing, until it sees another mtime. That may have been set back,
 * so we drop a listing that no recall would reach when its lister ends.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_LISTERS_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_LISTERS_H

#include "mfsfuse/client/inodes/open_files.h"

/* Returns 0 or a negative errno. */
int listers_start(void);
/* Returns the caller's lister of @dir, pinned, or NULL if there is no room. */
struct file *lister_get(fuse_req_t req, struct inode *dir);

#endif
