/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a job's user means the /dev/shm of home, which implies --home-shm. */
#ifndef MOSIX_CLI_RUN_COMMAND_HOME_SHM_H
#define MOSIX_CLI_RUN_COMMAND_HOME_SHM_H

#include "cli/run/command/options.h"

/*
 * True if @cwd, TMPDIR, the output file, the command or its shell script names /dev/shm. @program
 * is the path of its first word.
 */
bool home_shm_is_named(const struct run_opts *o, const char *program, const char *cwd);

#endif
