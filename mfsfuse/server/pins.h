/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A pin is a descriptor that mosix-mfsd keeps for a session, so that a handle of kind MFS_FH_PIN
 * stays valid. Pins stand in for persistent handles where the file system has none (overlayfs, FAT,
 * NFS, …). If a pin is evicted or the server restarts, the client finds the inode again by its
 * name.
 */
#ifndef MOSIX_MFSFUSE_SERVER_PINS_H
#define MOSIX_MFSFUSE_SERVER_PINS_H

#include "mfsfuse/server/server.h"

/* For inode_fd_open() and inode_fd_done(). */
int pin_use(struct session *s, const struct mfs_fh *fh, struct inode_fd *ret);
void pin_put(struct session *s, struct pin *p);
/* Drops the pin, if any, of an inode that the client has forgotten. */
void pin_forget(struct session *s, const struct mfs_fh *fh);
void pins_free(struct session *s);
/* Pins @fd, which it borrows, and completes @fh, whose mount is set. Returns 0 or -ENFILE. */
int pin_make(struct session *s, uint64_t dev, uint64_t ino, int fd, struct mfs_fh *fh);
/* For saved_sessions.c, which holds the session's lock. */
void pins_each(struct session *s,
	       void (*fn)(void *arg, uint64_t mount, uint64_t dev, uint64_t ino, int fd),
	       void *arg);

#endif
