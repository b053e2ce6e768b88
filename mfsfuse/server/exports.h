/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds the requests of other nodes against /etc/mosix/exports (common/config/exports.h), by the
 * path that the kernel gives for the request's inode. Without such a file it costs nothing.
 */
#ifndef MOSIX_MFSFUSE_SERVER_EXPORTS_H
#define MOSIX_MFSFUSE_SERVER_EXPORTS_H

#include "mfsfuse/server/server.h"
#include "proto/mosix.pb-c.h"

/* Takes the daemon's table, and recalls all delegations if it has changed. */
void exports_configure(const Mosix__MfsConfig *config);
/* Before a request is carried out. 0 or the negative errno for the client. */
int exports_check(const struct request *rq);
/* True if the request's node may look up @name in @dir. */
bool exports_show(const struct request *rq, int dir, const char *name);

#endif
