/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the files that programs use on the sealed mount readable, also after home has replaced
 * them. The server keeps a delegated file by itself. Any other has a *reader*, one open file for
 * all programs here, until a look through /proc finds that none has it open or mapped.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_SEALED_READERS_H
#define MOSIX_MFSFUSE_CLIENT_SEALED_READERS_H

#include "mfsfuse/client/inodes/open_files.h"

/* Call it once the files of an earlier process are restored. Returns 0 or a negative errno. */
int readers_start(void);
/* Returns the inode's reader, pinned, or NULL. Makes one if there is none. */
struct file *reader_get(struct inode *i);
bool reader_exists(const struct inode *i);
/* Makes the pinned file @f the reader of its inode, unless that has one. Unpins it. */
void reader_offer(struct file *f);

/* Gives a file on the sealed mount a reader, because the server is recalling it. */
void readers_on_recall(struct inode *i);
/*
 * Notes that an inode of @p has lost its grants with the connection. The server keeps the files
 * until we ask for delegations again, which waits for p->unswept_drops. Needs the peer's lock.
 */
void readers_on_drop(struct peer *p);

#endif
