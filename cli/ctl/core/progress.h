/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows the progress of a long request. */
#ifndef MOSIX_CLI_CTL_CORE_PROGRESS_H
#define MOSIX_CLI_CTL_CORE_PROGRESS_H

#include "cli/ctl/core/ctl.h"

/* The progress line on a terminal. */
struct progress {
	const char *name;     /* prefix of the line, or NULL */
	bool enabled;         /* standard error is a terminal; no --quiet or --json */
	bool warns;           /* print warnings, even without a terminal */
	json_t *warnings;     /* also collect them here, unless NULL */
	bool line_drawn;      /* a line was printed and must be erased */
	bool first_only;      /* stop waiting after the first progress reply */
	int64_t since_ms;     /* time of the first reply with a byte count */
	uint64_t since_bytes; /* that byte count */
};

void progress_init(struct progress *p, const struct ctl *ctl, const char *name);
bool progress_show(const Mosix__Reply *m, void *progress);
void progress_wipe(const struct progress *p);

/* Like ctl_ask(), for a request about a job. Shows progress; ^C cancels. */
int ctl_ask_cancellable(struct ctl *ctl, const Mosix__Request *q, Mosix__Reply **ret);

#endif
