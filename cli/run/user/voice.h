/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints our own messages, which share standard error with the job's. */
#ifndef MOSIX_CLI_RUN_USER_VOICE_H
#define MOSIX_CLI_RUN_USER_VOICE_H

#include "cli/run/user/user_terminal.h"

struct voice {
	const char *prefix;      /* NULL: "mosix-run" */
	const struct term *term; /* NULL: we never make the terminal raw */
	/* Standard error belongs to a program that knows nothing of us, so the parent job speaks.
	 */
	bool is_of_child;
};

extern const struct voice voice_of_child;

/* Prints one line, made safe for a terminal: parts of it may come from another node. */
void voice_say(const struct voice *v, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
/* Tells home why this process stays in its parent job; see FamilyNote. */
void voice_report_obstacle(const char *program, const char *obstacle);

#endif
