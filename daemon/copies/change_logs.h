/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gives a job that starts away from home its log of changes (doc/files.md). All that its guest
 * says waits here until home has applied the job's earlier changes. If home refuses one, the job is
 * killed and counts as lost.
 */
#ifndef MOSIX_DAEMON_COPIES_CHANGE_LOGS_H
#define MOSIX_DAEMON_COPIES_CHANGE_LOGS_H

#include "daemon/copies/copies.h"

/* Creates the log of a new copy, if it may have one. Call it before the copy gets its guest. */
void copy_log_begin(struct copy *c, const Mosix__JobSpec *spec);
/* For conn_ops.must_wait. */
bool copy_log_must_wait(struct copy *c, bool has_read);
/* Returns true if the guest's messages count no more. Kills the copy then. */
bool copy_log_check_failed(struct copy *c);
/* Returns why the log has failed, or NULL. */
const char *copy_log_failure(const struct copy *c);
/* Checks all copies, because a job need not say anything. */
void copies_check_logs(struct mosixd *d);

#endif
