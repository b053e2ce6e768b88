/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells the user of a job that a server has not held one of the job's locks all the time. An error
 * cannot do that: a program may never use its locked file again, and a lock that is taken again
 * does not show who had it in between. mosixd passes the notices on (common/mfs_notices.h).
 */
#ifndef MOSIX_MFSFUSE_CLIENT_LOST_LOCKS_H
#define MOSIX_MFSFUSE_CLIENT_LOST_LOCKS_H

#include "mfsfuse/client/client.h"

/* Reports a lock of @job on @i. Job 0 stands for any other program, and gets only a log line. */
void lost_locks_report(uint64_t job, struct inode *i);

#endif
