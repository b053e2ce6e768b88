/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A pin is a descriptor that mosix-mfsd keeps for a session, so that a handle of kind MFS_FH_PIN
 * stays valid. Pins stand in for persistent handles where the file system has none (overlayfs, FAT,
 * NFS, …). If a pin is evicted or the server restarts, the client finds the inode again by its
 * name.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_PINS_H
#define MOSIX_MFSFUSE_SERVER_SESSION_PINS_H

#include "mfsfuse/server/base/nfs_files.h"
#include "mfsfuse/server/session/session.h"
#include "mfsfuse/wire/wire.h"

struct pin_target {
	uint64_t mount, dev, ino;
	int fd;
	const union nfs_handle *handle; /* if not NULL, @fd is from nfs_open_directory() */
};

/* Leads to a pin's inode even after the session has ended. */
struct pin_copy {
	int fd;
	union nfs_handle handle; /* of length 0 if @fd is the inode itself */
};

/* Never waits for the file system. Returns 0 or a negative errno. */
int pin_copy(struct session *s, const struct mfs_fh *fh, struct pin_copy *ret);
/* Uses up @copy. Returns an O_PATH descriptor or a negative errno. */
int pin_copy_open(struct pin_copy *copy);

/*
 * Returns an O_PATH descriptor or a negative errno. If it sets *@ret_pin, the descriptor is
 * borrowed until pin_put(). Otherwise the caller closes it.
 */
int pin_open(struct session *s, const struct mfs_fh *fh, struct pin **ret_pin);
void pin_put(struct session *s, struct pin *p);
/* Drops the pin, if any, of an inode that the client has forgotten. */
void pin_forget(struct session *s, const struct mfs_fh *fh);
void pins_free(struct session *s);
/* Borrows what @t refers to. Returns 0 or -ENFILE. */
int pin_make(struct session *s, const struct pin_target *t, struct mfs_fh *ret);
/* Returns true if the inode's pin has t->handle, or any handle if that is NULL. Ignores t->fd. */
bool pin_find_nfs(struct session *s, const struct pin_target *t, struct mfs_fh *ret);
/* Finds the pin of the file @name in @dir, whose handle is @fh, if that lies on NFS. */
bool pin_find_nfs_entry(struct session *s, const struct mfs_fh *fh, int dir, const char *name,
			struct mfs_fh *ret, bool *ret_is_empty);
/* For saved_sessions.c, which holds the session's lock. */
void pins_each(struct session *s, void (*fn)(void *arg, const struct pin_target *t), void *arg);

#endif
