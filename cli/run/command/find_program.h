/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks a job's program up in PATH at home, where that is cheap. On another node each directory of
 * PATH would cost a request over the network.
 */
#ifndef MOSIX_CLI_RUN_COMMAND_FIND_PROGRAM_H
#define MOSIX_CLI_RUN_COMMAND_FIND_PROGRAM_H

#include <limits.h>

/*
 * Finds the file that execvp() would run for @name. @ret is empty if there is none, or if the name
 * has a slash and needs no search.
 */
void find_program(const char *name, char ret[PATH_MAX]);

#endif
