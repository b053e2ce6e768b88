/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether a command asks to stay on one file system. Programs tell that by device
 * numbers, but FUSE gives all of home's disks the same one on other nodes.
 */
#ifndef MOSIX_CLI_RUN_ADVICE_MOUNT_EDGES_H
#define MOSIX_CLI_RUN_ADVICE_MOUNT_EDGES_H

/* True if a word of @argv, which may be a script, has such an option of a well-known program. */
bool mount_edges_matter(char *const *argv);

#endif
