/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Write delegations. A client that alone has a file open may answer its programs' writes before the
 * server has them. Another process that opens the file, or asks for its attributes from another
 * node, waits until the client has sent its last write and given that right back.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_WRITE_BEHIND_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_WRITE_BEHIND_H

#include "mfsfuse/server/server.h"

void behind_start(void);

/* Grants MFS_GRANT_WRITES for a file that the request has just made, if it asks for that. */
void behind_grant_new(const struct request *rq, const struct mfs_fh *fh, int fd, struct reply *rp);
/* Grants or renews it after a write. */
void behind_grant(const struct request *rq, struct sfile *f, struct reply *rp);
/* Lets local processes open the file freely again. Before a gated descriptor is closed. */
void behind_ungate(int fd);

/* Waits until other clients have sent what they have written to @fd. True if it has waited; then
 * the thread acts as the server. */
bool behind_settle(const struct request *rq, int fd);

#endif
