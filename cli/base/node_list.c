/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Resolves the node names and lists that users type; see node_list.h. */
#include "cli/base/node_list.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/base/typed_list.h"
#include "common/cleanup.h"
#include "common/number.h"

#define NUMBER_MAX 65535u

struct list {
	uint32_t *nodes;
	size_t count;
};

bool node_can_answer(const Mosix__NodeRow *n)
{
	return n->self || n->up || (n->state && !strcmp(n->state, "alive"));
}

const Mosix__NodeRow *node_find_self(const Mosix__Reply *nodes)
{
	for (size_t i = 0; i < nodes->n_nodes; i++)
		if (nodes->nodes[i]->self)
			return nodes->nodes[i];
	return NULL;
}

const Mosix__NodeRow *node_find(const Mosix__Reply *nodes, const char *text)
{
	const int64_t number = number_parse(text, 1, NUMBER_MAX);
	bool home = !strcasecmp(text, "home");

	for (size_t i = 0; nodes && i < nodes->n_nodes; i++) {
		const Mosix__NodeRow *row = nodes->nodes[i];

		if (number > 0
			    ? row->node == number
			    : (home && row->self) || (row->name && !strcasecmp(row->name, text)) ||
				      (row->address && !strcmp(row->address, text)))
			return row;
	}
	return NULL;
}

static int list_add(struct list *l, uint32_t node)
{
	for (size_t i = 0; i < l->count; i++)
		if (l->nodes[i] == node)
			return 0;
	if (l->count == NODE_LIST_MAX)
		return -E2BIG;
	l->nodes[l->count++] = node;
	return 0;
}

/* Adds the range FIRST-LAST, including nodes that do not exist yet: they may join later. */
static int add_range(struct list *l, const Mosix__Reply *nodes, const char *text, struct err *e)
{
	const char *p = text;
	uint64_t first, last;
	size_t known = 0;
	int r = 0;

	if (!number_take(&p, 10, &first) || *p++ != '-' || !number_take(&p, 10, &last) || *p ||
	    first > NUMBER_MAX || last > NUMBER_MAX)
		return err_set(e, -ENOENT,
			       "there is no node '%.64s' in this cluster (see 'mosixctl nodes')",
			       text);
	if (first > last)
		return err_set(e, -EINVAL,
			       "'%.64s' is not a range of nodes: write FIRST-LAST, like 3-5", text);
	for (size_t i = 0; i < nodes->n_nodes; i++)
		known += nodes->nodes[i]->node >= first && nodes->nodes[i]->node <= last;
	if (!known)
		return err_set(
			e, -ENOENT,
			"there is no node within '%.64s' in this cluster (see 'mosixctl nodes')",
			text);
	/* Some people count from 0, but no node has that number. */
	for (uint32_t n = first ? (uint32_t)first : 1; n <= last && r == 0; n++)
		r = list_add(l, n);
	return r;
}

static int add_element(struct list *l, const Mosix__Reply *nodes, const char *text, struct err *e)
{
	const Mosix__NodeRow *row;
	int r;

	if (!*text)
		return err_set(e, -EINVAL,
			       "an element of the list of nodes is empty: write it like n1,3-5");
	row = node_find(nodes, text);
	r = row ? list_add(l, row->node) : add_range(l, nodes, text, e);
	if (r == -E2BIG)
		return err_set(e, r, "the list of nodes is too long at '%.64s' (%u at most)", text,
			       NODE_LIST_MAX);
	return r;
}

static int by_number(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

int node_list_parse(const char *text, const Mosix__Reply *nodes, uint32_t **ret, size_t *ret_count,
		    struct err *e)
{
	_cleanup_free_ uint32_t *numbers = calloc(NODE_LIST_MAX, sizeof(*numbers));
	_cleanup_free_ char *copy = strdup(text);
	struct list l = {.nodes = numbers};
	char *next = copy, *name;
	bool all = false;

	if (!numbers || !copy)
		return err_sys(e, -ENOMEM, "cannot read the list of nodes");
	while ((name = typed_list_next(&next))) {
		int r = 0;

		if (strcasecmp(name, "all") == 0)
			all = true;
		else
			r = add_element(&l, nodes, name, e);
		if (r < 0)
			return r;
	}
	qsort(numbers, l.count, sizeof(*numbers), by_number);
	*ret = steal_ptr(numbers);
	*ret_count = all ? 0 : l.count;
	return 0;
}

bool node_list_allows(const uint32_t *list, size_t count, uint32_t node)
{
	for (size_t i = 0; i < count; i++)
		if (list[i] == node)
			return true;
	return !count;
}
