/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The server's part in the logs of jobs (doc/change-log.md). request_order.h keeps their order. */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_RECORDS_H
#define MOSIX_MFSFUSE_SERVER_OPS_RECORDS_H

#include "mfsfuse/server/server.h"

/* True if no limit on inodes and no quota is near for the request's new file @fd. */
bool records_have_room(const struct request *rq, int fd);
/* Returns -ECANCELED for a record that follows a failed one of its job, and otherwise 0. */
int record_check(const struct request *rq);
/* Notes the @result of any request. */
void record_note(const struct request *rq, const struct reply *rp, int result);

#endif
