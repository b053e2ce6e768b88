/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Locks on the sealed mount. They belong to an open file description and end with it, but the
 * kernel neither names that description nor reports its end.
 *
 * So mosix-mfs takes the descriptor from the caller's system call, and adds its description to an
 * epoll instance. That does not keep it open: the entry goes with the last close(). kcmp(2) tells
 * whether an entry is still there, and whether it is the description of a later caller. mosixd
 * keeps the instance for the next mosix-mfs.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_DESCRIPTIONS_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_DESCRIPTIONS_H

#include "mfsfuse/client/inodes/open_files.h"

/* Call it once the files of an earlier process are restored. Returns 0 or a negative errno. */
int descriptions_start(int epoll_fd);
/*
 * Returns the pinned file for the descriptor that is the first argument of the caller's system
 * call, or NULL. Makes one only if @may_add.
 */
struct file *description_get(fuse_req_t req, struct inode *i, bool may_add);

#endif
