/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells whether a process still runs code that an upgrade has replaced on the disk. */
#ifndef MOSIX_COMMON_SYSTEM_OLD_CODE_H
#define MOSIX_COMMON_SYSTEM_OLD_CODE_H

#include <sys/types.h>

enum old_code {
	OLD_NOTHING, /* also for a process that is gone */
	OLD_LIBRARY,
	OLD_PROGRAM,
};

/*
 * Compares the process with @program, the path that it was started from. Use it only for our own
 * processes: a user's process can make the reading of its mappings block.
 */
enum old_code old_code_find(pid_t pid, const char *program);
/* True if the program of the process has lost its name. This never blocks. */
bool old_code_is_deleted(pid_t pid);

#endif
