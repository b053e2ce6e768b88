/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the options of mosix-run that apply to each line of a batch. */
#ifndef MOSIX_CLI_BATCH_RUN_OPTIONS_H
#define MOSIX_CLI_BATCH_RUN_OPTIONS_H

#include <argp.h>

/*
 * Moves those options from @argv to @ret, which has room for *@argc words, and returns their
 * number. They count only if they are written in full, so that the abbreviations of @own stay as
 * they were. Exits if the last one lacks its value.
 */
int run_options_take(const struct argp *own, int *argc, char **argv, char **ret);

#endif
