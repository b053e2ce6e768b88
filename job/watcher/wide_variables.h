/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The variables by which mosix-run --wide speaks to mosix-watcher and mosix-far.so
 * (doc/families.md). Those two pass a setting only to the program that reads it: in the job's
 * environment it would replace the default of each makefile and script.
 */
#ifndef MOSIX_JOB_WATCHER_WIDE_VARIABLES_H
#define MOSIX_JOB_WATCHER_WIDE_VARIABLES_H

#define WIDE_ADDED "MOSIX_WIDE_ADDED"       /* our NAME=VALUE, separated by colons */
#define WIDE_COUNT "MOSIX_WIDE_COUNT"       /* the width, which nested pools keep too */
#define WIDE_HOOKS MOSIX_LIBEXECDIR "/wide" /* has sitecustomize.py */
#define WIDE_R_FILE WIDE_HOOKS "/wide.R"

#endif
