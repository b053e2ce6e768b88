/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's side of MFS_GRANT_MIRROR. A client that has created a file knows all that it has
 * done to it, so those changes cause no recall. Any other change does, and so does a local open().
 * The grant ends without a message when the client has left the file alone for a while.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_MIRRORS_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_MIRRORS_H

#include "mfsfuse/server/delegation/object.h"

/*
 * Renews the session's grant for the request's file, if it has one. Returns true if the reply now
 * carries it; the attributes for that reply must be read afterwards.
 */
bool mirror_renew(const struct request *rq, struct reply *rp);

/* The rest needs deleg.lock. */

/* Adds the grant to the write grant @h of a new file, whose gate stays until both have ended. */
void mirror_begin(struct hold *h, int fd, struct reply *rp);
void mirror_end(struct hold *h);
/* True if the hold has a mirror, and no grant that its client's own writes would make wrong. */
bool mirror_is_only_grant(const struct hold *h);
/* Recalls the mirrors that a local process waits for, or with @all every one. Ends expired ones. */
void mirrors_recall(bool all);

#endif
