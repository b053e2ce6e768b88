/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds what would make a program behave differently if this process ran it as a child job. */
#ifndef MOSIX_CLI_DEPUTY_TIES_H
#define MOSIX_CLI_DEPUTY_TIES_H

#include <stdbool.h>

/* True if the program at @path has to run in this process. */
bool ties_keep_here(const char *path, char *const *argv);

#endif
