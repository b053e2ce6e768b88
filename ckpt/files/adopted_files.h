/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A job that brings a lock home may adopt the open file description in which the server has kept it
 * (ckpt/locks/adoption.h). That lies on none of the job's mounts. So a mark on the copy's cgroup
 * names the mount on which the job would have opened the file, and later moves go by that one.
 */
#ifndef MOSIX_CKPT_FILES_ADOPTED_FILES_H
#define MOSIX_CKPT_FILES_ADOPTED_FILES_H

#include <stdint.h>
#include <sys/stat.h>

struct adopted_file {
	uint64_t mount; /* of the job */
	bool has_name;  /* the kernel knows its whole path, which ends with a mount's namespace */
};

/* Marks the file with the attributes @st. Returns 0 or a negative errno. */
int adopted_file_mark(const char *cgroup, const struct statx *st, struct adopted_file file);
/* Returns the mark. For any other file it returns the mount in @st, and no name. */
struct adopted_file adopted_file_find(const char *cgroup, const struct statx *st);

#endif
