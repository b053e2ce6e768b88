/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the system trees, and relates paths to them; see system_trees.h. */
#include "common/files/system_trees.h"

#include <string.h>

#include "common/files/mount_point.h"

/* The parts of /usr serve users who may write in /usr/local, for example. */
const char *const system_trees[SYSTEM_TREE_COUNT] = {
	"/etc",         "/opt",     "/usr",         "/usr/bin",
	"/usr/include", "/usr/lib", "/usr/libexec", "/usr/share",
};

uint32_t system_trees_around(const char *path)
{
	uint32_t trees = 0;

	for (unsigned int i = 0; i < SYSTEM_TREE_COUNT; i++)
		if (path_is_within(path, system_trees[i]))
			trees |= 1u << i;
	return trees;
}

uint32_t system_tree_at(const char *path)
{
	for (unsigned int i = 0; i < SYSTEM_TREE_COUNT; i++)
		if (strcmp(path, system_trees[i]) == 0)
			return 1u << i;
	return 0;
}

uint32_t system_trees_outermost(uint32_t trees)
{
	uint32_t outermost = 0;

	for (unsigned int i = 0; i < SYSTEM_TREE_COUNT; i++)
		if ((system_trees_around(system_trees[i]) & trees) == 1u << i)
			outermost |= 1u << i;
	return outermost;
}
