/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Creates the files of jobs with a log. While a job fills its own new directories, a creation
 * enters the write-back queue (write_back/queue.h). Such a file is no cached one, but its first
 * writes, its mode and its times enter too, until it is closed or used in another way.
 *
 * It is *unborn* until home's reply brings its handle. The kernel must not cache its made-up
 * attributes, so a program that asks for the inode number or the times waits, and gets home's.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_OPS_NEW_FILES_H
#define MOSIX_MFSFUSE_CLIENT_OPS_NEW_FILES_H

#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/write_back/job_logs.h"

/* Takes over the CREATE, which is ready to be sent, if it returns true. */
bool new_file_create(struct call *c);
/*
 * Returns true, with c->file set, if the WRITE or SETATTR @c is about such a file, and may enter.
 * @ret_size may be NULL.
 */
bool new_file_prepare(struct call *c, const struct job_log *l, uint64_t *ret_size);
/* Answers a CREATE that an earlier process has queued, and returns true then. */
bool new_file_create_again(fuse_req_t req, fuse_ino_t parent, const struct fuse_file_info *fi);
/* Takes the grant from the reply to an ordinary CREATE, before the kernel gets its answer. */
void new_file_created(const struct call *c, const struct result *r);

/* Completes a logged entry that an earlier process has left. Returns its done(). */
call_fn *new_file_restore_entry(struct call *c);
/* Closes the restored files that neither the kernel nor an entry needs. */
void new_files_sweep(void);

#endif
