/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends the requests of mosixctl's subcommands to mosixd, and parses their arguments. */
#ifndef MOSIX_CLI_CTL_CORE_REQUESTS_H
#define MOSIX_CLI_CTL_CORE_REQUESTS_H

#include "cli/ctl/core/ctl.h"

/* Connects to mosixd unless already connected. Returns 0, or an exit status after printing why. */
int ctl_connect(struct ctl *ctl);
/*
 * Sends @q, connecting first if needed, and waits for the final reply. Returns 0, or an exit status
 * after printing why.
 */
int ctl_ask(struct ctl *ctl, const Mosix__Request *q, client_progress_fn *progress, void *data,
	    Mosix__Reply **ret);
/* Like ctl_ask(), for a request that consists only of its operation. */
int ctl_ask_op(struct ctl *ctl, Mosix__RequestOp op, Mosix__Reply **ret);
/* Returns how many waiting jobs of each home to list; negative if the option is invalid. */
int64_t ctl_max_waiting(const struct ctl *ctl);
/* Like ctl_ask(), for OP_PS. The waiting jobs follow the others. */
int ctl_ask_jobs(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret);

/* Parses "PID", "HOME.SEQ" or "HOME.SEQ_INDEX" into @q. Returns 0 or CTL_USAGE. */
int ctl_parse_job(const char *text, Mosix__Request *q);

bool ctl_is_job(const Mosix__JobRow *row, const Mosix__Request *q);
const Mosix__JobRow *ctl_find_job(const Mosix__Reply *ps, const Mosix__Request *q);

/*
 * Parses a time of at least 0.1 seconds into *ret_ms, which is left unchanged if @text is NULL.
 * Returns 0 or CTL_USAGE.
 */
int ctl_parse_seconds(const char *text, int *ret_ms);

#endif
