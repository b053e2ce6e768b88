/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where something may be mounted in a job's tree. */
#ifndef MOSIX_COMMON_MOUNT_POINT_H
#define MOSIX_COMMON_MOUNT_POINT_H

#include <stdbool.h>

/* Can it be a mount point in a job's tree: absolute, normalised, not "/" and not among what belongs
 * to each node? */
bool mount_point_valid(const char *point);

/* Decodes, in place, a path as mountinfo writes it: space, tab, newline and backslash are three
 * octal digits there. */
void mount_point_unescape(char *s);

/* True if @path is @tree or lies below it. @tree is absolute, and only "/" ends in a slash. */
bool path_is_within(const char *path, const char *tree);

#endif
