/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells a job's user, on the job's standard error, of its restore and of trouble with its series.
 */
#ifndef MOSIX_DAEMON_HOME_SAVED_SAVE_NOTICE_H
#define MOSIX_DAEMON_HOME_SAVED_SAVE_NOTICE_H

#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define SAVE_NOTICES_MAX 8

struct job;

/* The reasons that the user has been told. */
struct save_notices {
	uint64_t hashes[SAVE_NOTICES_MAX];
	unsigned int count;
	int64_t last_ms;
	char *of_restore; /* lines that are not in the output yet, or NULL */
};

/* Does nothing if the user has been told that already. */
void save_notice_tell(struct job *j, const char *text);
/* Call it after a flawless checkpoint. Allows the same notices again, unless one is recent. */
void save_notice_succeeded(struct job *j);
/*
 * Takes a guest's notice about @j. Those of a restore go to a detached job's output, but only at
 * save_notice_restored(). An earlier line there would keep the restore from cutting that file.
 */
void save_notice_hold(struct job *j, const char *text);
void save_notice_restored(struct job *j);
/*
 * Whoever learns of a job's end must find the notices in its output. So this returns true while one
 * is being written.
 */
bool save_notice_delays_end(const struct job *j, const Mosix__GuestExited *m);
/* Returns the absolute path of a detached job's output, which the caller frees, or NULL. */
char *save_notice_path(const Mosix__JobSpec *s);

#endif
