/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses nodes as users name them on a command line: one by number, name or address, several as
 * "n1,3-5,name".
 */
#ifndef MOSIX_CLI_BASE_NODE_LIST_H
#define MOSIX_CLI_BASE_NODE_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "proto/mosix.pb-c.h"

#define NODE_LIST_MAX 4096

/*
 * Finds @text in @nodes, a reply to OP_NODES. @text is a number, a name, an address, or "home" for
 * the asking node. Returns NULL if no node matches.
 */
const Mosix__NodeRow *node_find(const Mosix__Reply *nodes, const char *text);
/* Returns the row of the asking node in @nodes, or NULL if it is missing. */
const Mosix__NodeRow *node_find_self(const Mosix__Reply *nodes);
/* True if the node can be asked, even if there is no link to it at the moment. */
bool node_can_answer(const Mosix__NodeRow *n);

/*
 * Parses a comma-separated list. Each element is a node as node_find() takes it, a range of numbers
 * FIRST-LAST in which some nodes may be missing, or "all". *ret is sorted and free of duplicates;
 * the caller frees it. Only with "all" is it empty, which allows later nodes too. Returns 0,
 * -ENOMEM, or -EINVAL, -ENOENT or -E2BIG with a message that names the element.
 */
int node_list_parse(const char *text, const Mosix__Reply *nodes, uint32_t **ret, size_t *ret_count,
		    struct err *e);
/* Returns true if such a list has @node, or is empty. */
bool node_list_allows(const uint32_t *list, size_t count, uint32_t node);

#endif
