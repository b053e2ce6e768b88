/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps criu from changing the owner or mode of the wrong file. criu recreates deleted files and
 * named sockets, then sets their owner and mode by name. In between, another user who may write to
 * the directory could move another file to that name.
 */
#ifndef MOSIX_CKPT_PRELOAD_FILE_OWNER_H
#define MOSIX_CKPT_PRELOAD_FILE_OWNER_H

#include <sys/types.h>

/* Remembers the regular file that criu has just created. */
void file_owner_note_created(int fd);
/* These follow no symbolic link at the end of @path. They return 0, or -1 with errno set. */
int file_owner_chown(int dir, const char *path, uid_t uid, gid_t gid);
int file_owner_chmod(int dir, const char *path, mode_t mode);

#endif
