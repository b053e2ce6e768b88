/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds paths that exist only in the job in which we run, so that a new job cannot use them. */
#ifndef MOSIX_CLI_RUN_COMMAND_PRIVATE_FOLDERS_H
#define MOSIX_CLI_RUN_COMMAND_PRIVATE_FOLDERS_H

#include "common/err.h"

/*
 * Returns -EINVAL with a message in @e if @path lies in our job's scratch folder or its own
 * /dev/shm, and otherwise 0. @path may be NULL, and need not exist.
 */
int private_folders_refuse(const char *path, struct err *e);

#endif
