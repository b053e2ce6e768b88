/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds what would make a program behave differently if this process ran it as a child job. */
#ifndef MOSIX_CLI_DEPUTY_TIES_H
#define MOSIX_CLI_DEPUTY_TIES_H

#include "common/err.h"

/*
 * True if the program at @path has to run in this process. If its user can change that, @obstacle
 * gets "REASON; REMEDY" for the words "because it".
 */
bool ties_keep_here(const char *path, char *const *argv, struct err *obstacle);
/* Gives such a text for a descriptor that the deputy could not send. */
void ties_blame_descriptor(int fd, struct err *obstacle);

#endif
