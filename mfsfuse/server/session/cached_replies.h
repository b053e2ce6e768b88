/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A session's replies to requests that must not run twice. A client that has missed a reply resends
 * the request, and gets the cached one. A reply stays until the client confirms it in a PING,
 * so no number of later requests can push it out.
 *
 * All functions need the session's lock.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_CACHED_REPLIES_H
#define MOSIX_MFSFUSE_SERVER_SESSION_CACHED_REPLIES_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

/* Cuts the body off after the attributes; what may follow them is optional. */
void cached_replies_add(struct session *s, const struct mfs_hdr *h, const uint8_t *body,
			size_t len);
/* Puts the reply to request @xid into @rp, without its grants. Returns false if there is none. */
bool cached_replies_get(const struct session *s, uint64_t xid, struct reply *rp);
void cached_replies_remove(struct session *s, uint64_t xid);
/* Calls @fn for each reply, oldest first. */
void cached_replies_each(const struct session *s,
			 void (*fn)(void *arg, const struct mfs_hdr *h, const uint8_t *body),
			 void *arg);
void cached_replies_free(struct session *s);

#endif
