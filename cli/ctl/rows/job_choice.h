/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The jobs that a command is about: its arguments, or those that match --waiting, --name, --user.
 */
#ifndef MOSIX_CLI_CTL_ROWS_JOB_CHOICE_H
#define MOSIX_CLI_CTL_ROWS_JOB_CHOICE_H

#include "cli/ctl/core/ctl.h"
#include "common/job_id.h"

struct job_choice {
	size_t count;
	char **arguments;           /* NULL if options have chosen the jobs */
	struct jobid_text *matches; /* only jobs of this home; the waiting ones come last */
	uint64_t *signalled;        /* see job_choice_signal_waiting(); sorted */
	size_t signalled_count;
	uint64_t own[4]; /* this process's job, then the parent, leader and array above it; or 0 */
};

/* Returns the UID for a name or a number, or a negative value. */
int64_t job_choice_find_uid(const char *user);
/* Returns the OP_PS that the options call for. */
Mosix__Request job_choice_request(const struct ctl *ctl);
/* Removes the jobs that do not match the options from @ps. Returns 0 or an exit status. */
int job_choice_filter(const struct ctl *ctl, Mosix__Reply *ps);

/* The same, and keeps only the jobs that the arguments name, if any. Each must be among them. */
int job_choice_filter_named(const struct ctl *ctl, Mosix__Reply *ps);

/* Fills the zeroed @c for the subcommand @name. Returns 0, or an exit status after printing why. */
int job_choice_init(struct job_choice *c, struct ctl *ctl, const char *name);
void job_choice_done(struct job_choice *c);
/* Returns a text that ctl_parse_job() accepts. */
const char *job_choice_at(const struct job_choice *c, size_t index);
/* True if this process runs in that job. */
bool job_choice_is_own(const struct job_choice *c, size_t index);

/*
 * Sends @signal to those of the jobs that wait, thousands at one stroke, so that none starts in the
 * room or the place of another. Needs a connection.
 */
void job_choice_signal_waiting(struct job_choice *c, struct ctl *ctl, uint32_t signal);
bool job_choice_was_signalled(const struct job_choice *c, size_t index);

#endif
