/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's part in the logs of jobs (doc/files.md). request_order.h keeps their order. */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_RECORDS_H
#define MOSIX_MFSFUSE_SERVER_OPS_RECORDS_H

#include "mfsfuse/server/session/request.h"
#include "mfsfuse/wire/wire.h"

/* Adds the grants for a log to the finished reply about the new file @fd in @dir. */
void records_grant(const struct request *rq, int dir, int fd, const struct mfs_fh *fh,
		   struct reply *rp);
/* Ends MFS_GRANT_SOLE after a write to @fd, if the file has outgrown its mirror or the disk. */
void records_check_room(const struct request *rq, int fd, struct reply *rp);
/* Returns -ECANCELED for a record that follows a failed one of its job, and otherwise 0. */
int record_check(const struct request *rq);
/* Notes the @result of any request. */
void record_note(const struct request *rq, const struct reply *rp, int result);

#endif
