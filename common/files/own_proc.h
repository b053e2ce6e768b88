/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Most jobs have a served /proc, which also shows the processes of home (doc/processes.md). The
 * kernel's lies in it, under a hidden name. This needs only the C library.
 */
#ifndef MOSIX_COMMON_FILES_OWN_PROC_H
#define MOSIX_COMMON_FILES_OWN_PROC_H

#include <string.h>
#include <unistd.h>

#define SERVED_PROC_NAME "mosix-proc"
#define SERVED_PROC_TYPE "fuse." SERVED_PROC_NAME
#define OWN_PROC_NAME ".job"
#define OWN_PROC "/proc/" OWN_PROC_NAME

/* Returns the directory that lists just the processes of the caller's PID namespace. */
static inline const char *own_proc_path(void)
{
	return access(OWN_PROC, F_OK) == 0 ? OWN_PROC : "/proc";
}

/* Takes the hidden name out of a @path of @length bytes, and returns the new length. */
static inline size_t own_proc_unhide(char *path, size_t length)
{
	const size_t prefix = strlen(OWN_PROC), kept = strlen("/proc");

	if (length < prefix || memcmp(path, OWN_PROC, prefix) != 0 ||
	    (length > prefix && path[prefix] != '/'))
		return length;
	memmove(path + kept, path + prefix, length - prefix);
	length -= prefix - kept;
	path[length] = '\0';
	return length;
}

#endif
