/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The server's side of write-behind. A client that is the only one to have a file open may
 * answer its programs' writes before the server has them. Another process that opens the file, or
 * asks for its attributes from another node, waits until the client has sent its last write and
 * returned the grant.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_WRITE_BEHIND_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_WRITE_BEHIND_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

void behind_start(void);

/*
 * Grants MFS_GRANT_WRITES and MFS_GRANT_MIRROR for a file that the request has just created, if the
 * client asks for the former.
 */
void behind_grant_new(const struct request *rq, const struct mfs_fh *fh, int fd, struct reply *rp);
/* Grants or renews MFS_GRANT_WRITES after a write. */
void behind_grant(const struct request *rq, struct served_file *f, struct reply *rp);
/* Lets local processes open the file freely again, unless a grant still needs the gate. */
void behind_ungate(int fd);
/* The same for a caller that holds deleg.lock. */
void behind_ungate_locked(int fd);

/*
 * Waits until other clients have sent their pending writes to @fd. Returns true if it had to wait;
 * the thread then has the server's capabilities.
 */
bool behind_flush_others(const struct request *rq, int fd);

#endif
