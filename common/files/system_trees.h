/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The trees that hold a node's programs and their data. One in which a user can change nothing is
 * *sealed* for that user, whose jobs then read it through a faster mount (doc/files.md).
 */
#ifndef MOSIX_COMMON_FILES_SYSTEM_TREES_H
#define MOSIX_COMMON_FILES_SYSTEM_TREES_H

#include <stdint.h>

/* Messages name a set of trees by a bit for each index, so the list may grow only at its end. */
#define SYSTEM_TREE_COUNT 8u
extern const char *const system_trees[SYSTEM_TREE_COUNT];

/* Returns the set of the trees that are @path or hold it. */
uint32_t system_trees_around(const char *path);
/* Returns the bit of the tree @path, or 0 if that is none. */
uint32_t system_tree_at(const char *path);
/* Returns @trees without those that lie in another one of them. */
uint32_t system_trees_outermost(uint32_t trees);

#endif
