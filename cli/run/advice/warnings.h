/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The warnings of mosix-run about a command that will not do what its user seems to expect. */
#ifndef MOSIX_CLI_RUN_ADVICE_WARNINGS_H
#define MOSIX_CLI_RUN_ADVICE_WARNINGS_H

#include "cli/run/command/options.h"

/* Call it before the job is submitted. @argv is that of main(), into which @o->argv points. */
void warn_of_command(const struct run_opts *o, char *const *argv);
/* Call it after a detached job was submitted, when the writer of a pipe has had time to begin. */
void warn_of_lost_input(const struct run_opts *o);

#endif
