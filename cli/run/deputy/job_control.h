/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Stops the deputy when the job stops, so that the shell notices, and continues the job when the
 * deputy is continued. A report of a stop may arrive late, even after that stop is over.
 */
#ifndef MOSIX_CLI_RUN_DEPUTY_JOB_CONTROL_H
#define MOSIX_CLI_RUN_DEPUTY_JOB_CONTROL_H

#include <stdint.h>

#include "cli/run/deputy/home.h"
#include "cli/run/deputy/outputs.h"
#include "cli/run/deputy/terminal.h"

struct job_control_parts {
	struct endpoint *ep;
	const struct connection *connection;
	struct home *home;
	struct outputs *outputs;
	struct terminal *terminal;
};

struct job_control;

struct job_control *job_control_new(struct job_control_parts parts);
void job_control_free(struct job_control *j);

/*
 * Call it before a signal goes to the job. After a SIGTSTP that the caller has not ignored, the
 * deputy will stop soon, even without the job's report.
 */
void job_control_note_signal(struct job_control *j, int sig, bool is_ignored, bool is_typed);
/* Handles LINK_STOPPED. Returns when the deputy runs again. */
void job_control_on_stopped(struct job_control *j, int sig);
/* Handles a SIGCONT. */
void job_control_on_continued(struct job_control *j);
/* Call it when a SIGKILL goes to the job. The deputy then never stops itself again. */
void job_control_note_kill(struct job_control *j);
/* Stops the deputy, or with @group its process group, so that the user gets the shell back. */
void job_control_stop(struct job_control *j, int sig, bool group);

/* Call it after the control messages. It stops or continues if that is due, and returns true. */
bool job_control_run_due(struct job_control *j);
/* Returns when a stop is due, as clock_ms(); 0 = never. */
int64_t job_control_deadline_ms(const struct job_control *j);

#endif
