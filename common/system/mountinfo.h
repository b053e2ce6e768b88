/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and parses /proc/PID/mountinfo, the list of a process's mounts. */
#ifndef MOSIX_COMMON_SYSTEM_MOUNTINFO_H
#define MOSIX_COMMON_SYSTEM_MOUNTINFO_H

#include <stdint.h>
#include <sys/types.h>

/* One line. The strings point into the parsed text, and the paths are unescaped. */
struct mountinfo {
	uint64_t id;
	const char *root; /* the directory of the file system that is mounted */
	const char *point;
	char *mount_options;
	const char *type;
	const char *options; /* of the file system, not of the mount */
};

/*
 * Reads the list of process @pid, or of the caller if @pid is 0. The caller frees *@ret. Returns 0
 * or a negative errno: -ESRCH if the process is gone.
 */
int mountinfo_read(pid_t pid, char **ret);
/*
 * Parses the first line of *@text, which it modifies, and advances *@text to the next line. Returns
 * 1, 0 at the end of the text, or -EINVAL for a malformed line, after which the caller may go on.
 */
int mountinfo_next(char **text, struct mountinfo *ret);

#endif
