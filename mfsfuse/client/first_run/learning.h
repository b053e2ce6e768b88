/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Notes what a job needs from home in its first seconds, and adds that to the profile of its
 * program there (doc/files.md). Call these functions with no lock held.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_FIRST_RUN_LEARNING_H
#define MOSIX_MFSFUSE_CLIENT_FIRST_RUN_LEARNING_H

#include "common/mfs_ioctl.h"
#include "mfsfuse/client/client.h"
#include "mfsfuse/wire/profile.h"

/* Begins to follow a job of the sealed peer @home, and the guest that builds its container. */
void learning_begin(struct peer *home, const struct mfs_start *start, pid_t guest);
/* Notes a call for which a process has waited, and which the server has answered. */
void learning_note_call(const struct call *c, const struct mfs_hdr *reply);
/* Notes a READ on the sealed mount. */
void learning_note_read(pid_t pid, struct inode *i, uint64_t offset, size_t size);
/* Sends the notes home. Call it about once a second. */
void learning_report(void);
/* Gets the path at home by which @i was last found, followed by @name unless that is NULL. */
bool learning_path(struct inode *i, const char *name, char ret[PROFILE_PATH_MAX]);

#endif
