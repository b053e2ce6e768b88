/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a command expects input in home's /dev/shm, which its job will not see. */
#ifndef MOSIX_CLI_RUN_ADVICE_HOME_SHM_H
#define MOSIX_CLI_RUN_ADVICE_HOME_SHM_H

#include <stdbool.h>

/* True if a word of @argv, which may be a script or an option, names files in /dev/shm. */
bool home_shm_is_named(char *const *argv);

#endif
