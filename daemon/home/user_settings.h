/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes a user's settings for a running job. The receiver is daemon/copies/user_settings.c. */
#ifndef MOSIX_DAEMON_HOME_USER_SETTINGS_H
#define MOSIX_DAEMON_HOME_USER_SETTINGS_H

#include "daemon/home/jobs.h"

/* Locks the job to its node, or unlocks it. Returns 0, or a negative errno with @e set. */
int job_lock(struct job *j, bool on, struct err *e);
/* Freezes or thaws the job. Returns 0, or a negative errno with @e set. */
int job_freeze(struct job *j, bool on, struct err *e);
/*
 * Returns true, and sets @e, if user @uid must not undo an order that @is_roots. @order completes
 * the sentence "root has ...".
 */
bool job_root_forbids(const struct mosixd *d, uint32_t uid, bool is_roots, const char *order,
		      struct err *e);
/* Sets @e and returns -EAGAIN. Use it to refuse a request while the job is sought. */
int job_search_error(const struct job *j, struct err *e);

#endif
