/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Splits busy processes off the root of a family, a few at a time (doc/families.md). It asks home
 * for a job that borrows the process (borrowed.h), and waits for the result. Only this module ends
 * the loan: it turns the process into a deputy, or lets it run on. So the process survives the
 * death of the daemon, and that of the job's guests unless a call is being injected into it just
 * then.
 */
#ifndef MOSIX_JOB_GUEST_FAMILY_SPLITTER_H
#define MOSIX_JOB_GUEST_FAMILY_SPLITTER_H

#include "common/err.h"
#include "job/container/stdio_ends.h"
#include "job/guest/daemon_connection.h"

/* Call it before the job's program starts. Does nothing for other jobs. Returns 0 or -errno. */
int splitter_start(const struct job_copy *copy, struct daemon_connection *daemon,
		   const struct stdio *stdio, struct err *e);
/* Returns what splitter_start() has got. */
const struct stdio *splitter_stdio(void);
/* True while a process is lent, or has yet to become a deputy. */
bool splitter_is_busy(void);
void splitter_on_result(const Mosix__SplitResult *m);

#endif
