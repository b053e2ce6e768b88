/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Replaces a helper that outlives the daemon, such as mosix-mfsd, when its program or one of its
 * libraries has changed. The helper's supervisor knows how. If that would harm a job, this module
 * has it try again at growing intervals, and keeps the reason for the log and for mosixctl check.
 */
#ifndef MOSIX_DAEMON_BASE_REPLACEMENT_H
#define MOSIX_DAEMON_BASE_REPLACEMENT_H

#include <ev.h>
#include <sys/types.h>

#include "common/err.h"

struct mosixd;

struct replacement {
	/* The supervisor sets these. */
	struct mosixd *d;
	const char *name;
	void *owner;
	bool (*is_needed)(struct replacement *r);
	void (*attempt)(struct replacement *r);

	unsigned int attempts; /* since the last success or reload */
	char reason[ERR_MAX];  /* why it is postponed, or "" */
	struct ev_timer timer; /* active while a replacement is needed */
	struct replacement *next;
};

void replacement_add(struct replacement *r);
void replacement_remove(struct replacement *r);
/* Call it whenever the helper has connected: it begins or ends a replacement. */
void replacement_check(struct replacement *r);
/* Records why the last attempt has failed, in words that follow "because". */
void replacement_postpone(struct replacement *r, const char *reason);

/* Tries all needed replacements now. */
void replacements_hurry(void);
/* Returns why the replacement of the helper @name is postponed, or "". */
const char *replacement_reason(const char *name);
/* Returns a process with this name among the daemon's helpers, or 0. */
pid_t helper_find(const struct mosixd *d, const char *name);

#endif
