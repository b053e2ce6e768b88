/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and parses /proc/PID/mountinfo, the list of a process's mounts. */
#ifndef MOSIX_COMMON_SYSTEM_MOUNTINFO_H
#define MOSIX_COMMON_SYSTEM_MOUNTINFO_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* One line. The strings point into the parsed text, and the paths are unescaped. */
struct mountinfo {
	uint64_t id, parent;
	uint32_t device;  /* as file_kernel_dev() packs it */
	bool shared;      /* it has the propagation tag "shared" */
	const char *root; /* the directory of the file system that is mounted */
	const char *point;
	char *mount_options;
	const char *type;
	const char *options; /* of the file system, not of the mount */
	const char *source;  /* still escaped; may be empty */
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
/*
 * True if the caller's mounts may have changed since the last call with *@watch, a descriptor that
 * begins as -1. The caller must keep its mount namespace. A renamed directory does not count.
 */
bool mountinfo_has_changed(int *watch);

/* A whole list, sorted by mount point so that the mounts below one follow it directly. */
struct mount_table {
	char *text;
	struct mountinfo *lines;
	size_t count;
};

/* These return 0 or a negative errno. The first takes @text, also if it fails. */
int mount_table_parse(struct mount_table *ret, char *text);
int mount_table_read(struct mount_table *ret, pid_t pid);
/* An open mountinfo keeps showing the mount namespace in which it was opened. */
int mount_table_read_fd(struct mount_table *ret, int fd);
void mount_table_done(struct mount_table *t);

/* Return the first line for that mount point, or the line with that id; or NULL. */
const struct mountinfo *mount_table_at(const struct mount_table *t, const char *point);
const struct mountinfo *mount_table_by_id(const struct mount_table *t, uint64_t id);
/* Returns the mount on which the absolute @path lies, or NULL if the table lacks "/". */
const struct mountinfo *mount_table_holder(const struct mount_table *t, const char *path);

#endif
