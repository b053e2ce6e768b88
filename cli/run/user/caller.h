/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether a process that has called us will rest until we end. */
#ifndef MOSIX_CLI_RUN_USER_CALLER_H
#define MOSIX_CLI_RUN_USER_CALLER_H

#include <sys/types.h>

/*
 * True if process @pid does nothing but wait for @child, as a shell does for a command in the
 * foreground. Gives it a moment to begin that wait. A signal handler may still wake it.
 */
bool caller_is_waiting(pid_t pid, pid_t child);

#endif
