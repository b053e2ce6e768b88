/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A file that a job has created is its *own* while nobody else uses it (rules/own_changes.h). The
 * job opens it without waiting, and its writes, O_TRUNC, mode, times and removal enter the
 * write-back queue.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_OWN_FILES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_OWN_FILES_H

#include "mfsfuse/client/inodes/calls.h"

/* Answers an OPEN, now or later, if it returns true. */
bool own_file_open(fuse_req_t req, struct inode *i, const struct fuse_file_info *fi);
/* Completes and answers that OPEN, which may have come to an earlier process first. */
void own_file_finish_open(fuse_req_t req, struct file *f, const struct fuse_file_info *fi);
/* Takes over the call if it returns true. It also serves the files of new_files.h. */
bool own_file_setattr(struct call *c, const struct mfs_setattr *s);
/* The same for an UNLINK, which must have no body yet. */
bool own_file_unlink(struct call *c, call_fn *done);
bool file_is_own(const struct file *f);

#endif
