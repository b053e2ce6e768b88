/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds at submission what would spoil a job hours later. The findings are only warnings, because
 * files may appear before the job starts. Each pitfall_in_*() returns true and fills @e if it has
 * found something.
 */
#ifndef MOSIX_CLI_RUN_ADVICE_PITFALLS_H
#define MOSIX_CLI_RUN_ADVICE_PITFALLS_H

#include "common/err.h"

/* execvp(3) would not find @name, or may not run it. */
bool pitfall_in_program(const char *name, struct err *e);
/* The file @path cannot be written. NULL stands for a new file in the current directory. */
bool pitfall_in_output(const char *path, struct err *e);
/* The file name @path has a placeholder of another batch system, such as %j. */
bool pitfall_in_name(const char *path, struct err *e);
/* The shell code @text needs a variable that only another batch system sets. */
bool pitfall_in_variables(const char *text, struct err *e);
/* Standard input has something for a job that will read /dev/null. Reads nothing. */
bool pitfall_in_input(struct err *e);

/* If @line holds options for another batch system, returns its mark, like "#SBATCH"; else NULL. */
const char *pitfall_directive(const char *line);

#endif
