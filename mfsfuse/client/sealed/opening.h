/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Does on the sealed mount what an OPEN request does elsewhere: it opens the file at the server,
 * takes the grants, and drops pages that are out of date.
 *
 * The kernel asks for a file's ACL before a user other than the owner opens it, but not for a
 * stat(). It may cache the answer only while the file is delegated, so each other open() asks.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_OPENING_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_OPENING_H

#include "mfsfuse/client/inodes/inodes.h"

#define ACL_XATTR "system.posix_acl_access"

/* Answers a GETXATTR for ACL_XATTR. */
void opening_answer_acl(fuse_req_t req, struct inode *i, size_t size);
/* Opens a file for which the kernel has needed no ACL, unless it is delegated. Does not wait. */
void opening_catch_up(struct inode *i);

#endif
