/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes the notices of mosix-mfs (common/mfs/notices.h) to the homes of their jobs. */
#ifndef MOSIX_DAEMON_COPIES_MFS_NOTICES_H
#define MOSIX_DAEMON_COPIES_MFS_NOTICES_H

#include "proto/mosix.pb-c.h"

struct mosixd;

/* Sends any notice to the home of its job. Returns false if it must wait for a link. */
bool notice_send_home(struct mosixd *d, const Mosix__JobNotice *m);
/* Call this once a second, and before home learns that a job has ended. */
void mfs_notices_send(struct mosixd *d);
/* Asks the homes to fetch the jobs that mosix-mfs has marked with JOB_MARK_WANTED_HOME. */
void mfs_notices_pull(struct mosixd *d);

#endif
