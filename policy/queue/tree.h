/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A sorted set that also finds a member by its position, in logarithmic time and without
 * allocating. An empty tree is a NULL pointer. Source: Seidel & Aragon, randomized search trees.
 */
#ifndef MOSIX_POLICY_QUEUE_TREE_H
#define MOSIX_POLICY_QUEUE_TREE_H

#include <stddef.h>
#include <stdint.h>

struct tree {
	struct tree *left, *right;
	uint32_t size;
	uint32_t weight; /* set it to a random number before the first tree_add() */
};

#define TREE_OWNER(link, type, member) ((type *)((char *)(link) - offsetof(type, member)))

/* Compares like strcmp(). Members must differ, and keep their order while they are in the tree. */
typedef int tree_order(const struct tree *a, const struct tree *b);

uint32_t tree_size(const struct tree *root);
void tree_add(struct tree **root, struct tree *member, tree_order *order);
void tree_remove(struct tree **root, struct tree *member, tree_order *order);
/* Returns the member that equals @key, or NULL. */
struct tree *tree_find(struct tree *root, const struct tree *key, tree_order *order);
/* @position counts from 0, and must be below the size. */
struct tree *tree_at(struct tree *root, uint32_t position);
uint32_t tree_count_before(const struct tree *root, const struct tree *key, tree_order *order);

#endif
