/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Connects to a peer and reopens the files that were open there. For the peer's thread (thread.c)
 * only.
 */
#ifndef MOSIX_MFSFUSE_CLIENT_PEER_CONNECT_H
#define MOSIX_MFSFUSE_CLIENT_PEER_CONNECT_H

#include "mfsfuse/client/client.h"

/*
 * Connects, blocking for a few seconds at most; *ret is then ready for calls. Returns 0 or a
 * negative errno.
 */
int peer_connect(struct peer *p, struct stream **ret);

/*
 * Makes a synchronous call while no other thread uses the stream. Stores the reply's header in @ret
 * and its body, at most @room bytes, in @body. Returns 0, or a negative errno if the connection is
 * broken.
 */
int call_sync(struct stream *s, struct mfs_hdr *h, const struct mfs_out *out, struct mfs_hdr *ret,
	      uint8_t *body, size_t room);

/*
 * Opens the local opens at the server; if the server has lost our session, reopens all files and
 * retakes their locks. Files that cannot be restored give errors from now on. Returns 0, or a
 * negative errno if the connection is broken.
 */
int reopen_files(struct peer *p, struct stream *s);

#endif
