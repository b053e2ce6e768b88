/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes this process look like the job to its parent and to ps. */
#ifndef MOSIX_CLI_RUN_DEPUTY_MIMIC_H
#define MOSIX_CLI_RUN_DEPUTY_MIMIC_H

/* How this process has to end. */
struct deputy_end {
	int exit_status; /* valid if @signal is 0 */
	int signal;      /* the signal to die by; 0 = exit */
};

/*
 * Ends like the job, so that the parent sees the same wait status: returns the exit status for
 * main(), or dies by the job's signal.
 */
int deputy_end(const struct deputy_end *end);
/* Names this process after the job's program, so that ps and top show what the user started. */
void deputy_set_title(const char *program);

#endif
