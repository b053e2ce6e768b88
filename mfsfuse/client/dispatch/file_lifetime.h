/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends open files: in the caches, at the server and in the saved state, and only once nothing uses
 * them.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_DISPATCH_FILE_LIFETIME_H
#define MOSIX_MFSFUSE_CLIENT_DISPATCH_FILE_LIFETIME_H

#include "common/cleanup.h"
#include "mfsfuse/client/base/saved_state.h"
#include "mfsfuse/client/inodes/open_files.h"

/* Records the file, and adds it to the peer's table. Returns false if there is no room. */
bool file_add(struct file *f, struct inode *i);
/* Makes the server close a file number that may be open there but is not open here. */
void file_release_number(struct peer *p, uint64_t id);
/* Frees the file, and releases it at the server if @at_server. */
void file_free(struct file *f, bool at_server);
/* Ends a file of the peer's table, also at the server if it is open there. */
void file_close(struct file *f);
/* Drops a pin and clears *@f, unless that is NULL. */
void file_unpinp(struct file **f);
#define _cleanup_pin_ _cleanup_(file_unpinp)
/* Closes the file of @rec at the server. */
void file_send_release(struct peer *p, struct file_rec *rec);

#endif
