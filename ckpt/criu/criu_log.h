/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Turns criu's log into an error message for the user. The worker calls this when a dump or a
 * restore has failed.
 */
#ifndef MOSIX_CKPT_CRIU_CRIU_LOG_H
#define MOSIX_CKPT_CRIU_CRIU_LOG_H

#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"

/*
 * Writes to @e one sentence that starts with @what ("criu could not save the job"). @log is criu's
 * log (NUL-terminated). @errmsg comes from criu's reply and is used if the log has no error. With
 * @of_checkpoint the advice suits the restore of one. Returns the inode number of a file whose name
 * led criu to another file, or 0.
 */
uint32_t criu_log_to_error(const char *log, const char *errmsg, const char *what,
			   bool of_checkpoint, struct err *e);
/*
 * Replaces the node's pids, which criu uses, in @e with the pids that the job sees. @inner
 * translates a pid, and returns 0 if the process is not part of the job.
 */
void criu_log_translate_pids(struct err *e, pid_t (*inner)(void *arg, pid_t pid), void *arg);

#endif
