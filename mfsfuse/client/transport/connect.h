/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sets up a connection of mosix-mfs to a peer (connect.c) and restores the open files on it
 * (reopen_files.c). All of this runs in the peer's thread (thread.c), before other threads can send
 * calls on the connection.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_TRANSPORT_CONNECT_H
#define MOSIX_MFSFUSE_CLIENT_TRANSPORT_CONNECT_H

#include "mfsfuse/client/client.h"

/*
 * Connects, blocking for a few seconds at most; *ret is then ready for calls. Returns 0 or a
 * negative errno.
 */
int peer_connect(struct peer *p, struct stream **ret);

/*
 * Sends a request and waits for its reply. connect.c and reopen_files.c use this while no other
 * thread knows the stream. Stores the reply's header in @ret and its body, at most @room bytes, in
 * @body. Returns 0, or a negative errno if the connection is broken.
 */
int call_sync(struct stream *s, struct mfs_hdr *h, const struct packer *out, struct mfs_hdr *ret,
	      uint8_t *body, size_t room);

/*
 * Makes the server open the files that programs have open here and that it does not know. These are
 * the files opened under a delegation (dispatch/local_opens.h), which ended with the old
 * connection. If the server has lost our session, they are all files, and their locks are taken
 * again. Files that cannot be restored give errors from now on. Returns 0, or a negative errno if
 * the connection is broken.
 */
int reopen_files(struct peer *p, struct stream *s);

#endif
