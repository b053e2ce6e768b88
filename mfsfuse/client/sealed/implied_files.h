/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * On the sealed mount the kernel reports neither open() nor close(). So mosix-mfs makes up the open
 * files that its requests imply, and closes them when it finds that nobody needs them. Each begins
 * as a local open (dispatch/local_opens.h).
 *
 * Functions that return a file have pinned it, and return NULL if there is no room.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_IMPLIED_FILES_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_IMPLIED_FILES_H

#include "mfsfuse/client/inodes/open_files.h"

/* Adds a file for the caller of @req, or for root if that is NULL. */
struct file *implied_new(fuse_req_t req, struct inode *i, int flags, enum file_role role);

/* A test runs with the peer's lock. Every file passes NULL. */
typedef bool file_test(struct file *f, void *arg);

/* Returns the first file of @i in that role that passes @test. */
struct file *implied_find(struct inode *i, enum file_role role, file_test *test, void *arg);
/*
 * Closes the unpinned files in that role that pass @test, of all sealed peers. Returns true if any
 * file in that role is left.
 */
bool implied_close_if(enum file_role role, file_test *test, void *arg);

#endif
