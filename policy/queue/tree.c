/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A treap with the sizes of its subtrees. */
#include "policy/queue/tree.h"

#include <assert.h>

uint32_t tree_size(const struct tree *root)
{
	return root ? root->size : 0;
}

void tree_add(struct tree **root, struct tree *member, tree_order *order)
{
	struct tree **left = &member->left, **right = &member->right;
	uint32_t before, after;

	while (*root && (*root)->weight > member->weight) {
		(*root)->size++;
		root = order(member, *root) < 0 ? &(*root)->left : &(*root)->right;
	}
	before = tree_count_before(*root, member, order);
	after = tree_size(*root) - before;
	member->size = before + 1 + after;
	/* Split the subtree whose place @member takes. */
	for (struct tree *t = *root; t;) {
		if (order(t, member) < 0) {
			t->size = before;
			before -= tree_size(t->left) + 1;
			*left = t;
			left = &t->right;
			t = t->right;
		} else {
			t->size = after;
			after -= tree_size(t->right) + 1;
			*right = t;
			right = &t->left;
			t = t->left;
		}
	}
	*left = *right = NULL;
	*root = member;
}

void tree_remove(struct tree **root, struct tree *member, tree_order *order)
{
	struct tree *left = member->left, *right = member->right;

	while (*root != member) {
		assert(*root);
		(*root)->size--;
		root = order(member, *root) < 0 ? &(*root)->left : &(*root)->right;
	}
	while (left && right) {
		if (left->weight > right->weight) {
			left->size += right->size;
			*root = left;
			root = &left->right;
			left = left->right;
		} else {
			right->size += left->size;
			*root = right;
			root = &right->left;
			right = right->left;
		}
	}
	*root = left ? left : right;
}

struct tree *tree_find(struct tree *root, const struct tree *key, tree_order *order)
{
	while (root) {
		const int side = order(key, root);

		if (!side)
			break;
		root = side < 0 ? root->left : root->right;
	}
	return root;
}

struct tree *tree_at(struct tree *root, uint32_t position)
{
	for (;;) {
		uint32_t before;

		assert(root);
		before = tree_size(root->left);
		if (position == before)
			return root;
		if (position < before) {
			root = root->left;
		} else {
			position -= before + 1;
			root = root->right;
		}
	}
}

uint32_t tree_count_before(const struct tree *root, const struct tree *key, tree_order *order)
{
	uint32_t count = 0;

	while (root) {
		if (order(root, key) < 0) {
			count += tree_size(root->left) + 1;
			root = root->right;
		} else {
			root = root->left;
		}
	}
	return count;
}
