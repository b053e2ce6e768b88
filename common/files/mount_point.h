/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Helpers for the paths of mount points: which ones a job's tree may have, and how mountinfo
 * escapes them. The container, the configuration and the mount helper use them.
 */
#ifndef MOSIX_COMMON_FILES_MOUNT_POINT_H
#define MOSIX_COMMON_FILES_MOUNT_POINT_H

#define MOUNT_TYPE_AUTOFS "autofs"
#define MOUNT_TYPE_MFS "fuse.mfs"

/* False for the kernel's own file systems. Jobs do not get them, and /mfs shows them empty. */
bool mount_type_has_user_files(const char *type);
bool mount_type_is_nfs(const char *type);

/*
 * True if @point may be a mount point in a job's tree: it is absolute and normalised, is not "/",
 * and lies outside the per-node trees /proc, /sys, /dev and /run.
 */
bool mount_point_is_valid(const char *point);

/*
 * True if @point is a name in /run that a job may get from its home for the sake of a server. The
 * others are MOSIX's, or hold the name services that a guest stands in for.
 */
bool mount_point_is_for_server(const char *point);
constexpr unsigned int RUN_SERVERS_MAX = 64;

/*
 * Decodes a path from mountinfo in place. The kernel escapes space, tab, newline and backslash
 * there as three octal digits.
 */
void mount_point_unescape(char *s);

/* True if @path is @tree or lies below it. @tree is absolute, and only "/" ends in a slash. */
bool path_is_within(const char *path, const char *tree);
/* True if @path lies in a tree that each node provides itself: /proc, /sys, /dev or /run. */
bool path_is_of_node(const char *path);

#endif
