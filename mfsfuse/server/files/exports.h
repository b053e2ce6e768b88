/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes mosix-mfsd enforce /etc/mosix/exports (common/config/exports.h) on the requests of other
 * nodes. It checks the path that the kernel reports for the request's inode. Without that file the
 * checks cost nothing.
 */
#ifndef MOSIX_MFSFUSE_SERVER_FILES_EXPORTS_H
#define MOSIX_MFSFUSE_SERVER_FILES_EXPORTS_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"
#include "proto/mosix.pb-c.h"

/* Installs the daemon's table of exports, and recalls the delegations if it has changed. */
void exports_configure(const Mosix__MfsConfig *config);
/* Waits a while for the first exports_configure(). Returns false if it has not come. */
bool exports_await(void);
/* Checks a request before it runs. Returns 0 or a negative errno for the client. */
int exports_check(const struct request *rq);
/* True if the request's node may know of @path. */
bool exports_show(const struct request *rq, const char *path);
/* True if it may also change and rename it. */
bool exports_can_move(const struct request *rq, const char *path);
/* True if the request's node may look up @name in @dir. */
bool exports_can_look_up(const struct request *rq, int dir, const char *name);
/* Notes that the request has found the inode @fd by a name, which later checks may need. */
void exports_note_found(const struct request *rq, int fd, const struct mfs_attr *a);

#endif
