/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up the nodes that the options name; see nodes.h. */
#include "cli/run/deputy/nodes.h"

#include <errno.h>
#include <stdlib.h>

#include "cli/base/daemon_client.h"
#include "cli/base/node_list.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct nodes {
	const struct run_opts *opts;
	Mosix__Reply *table; /* the reply to OP_NODES, or NULL */
	struct job_nodes on; /* those of --on */
};

struct nodes *nodes_new(const struct run_opts *opts)
{
	struct nodes *n = malloc(sizeof(*n));

	if (n)
		*n = (struct nodes){.opts = opts};
	return n;
}

void nodes_free(struct nodes *n)
{
	if (!n)
		return;
	msg_free(n->table);
	free(n->on.nodes);
	free(n);
}

const struct job_nodes *nodes_allowed(const struct nodes *n)
{
	return n->opts->allowed.nodes ? &n->opts->allowed : &n->on;
}

static bool is_allowed(const struct nodes *n, uint32_t node)
{
	const struct job_nodes *allowed = nodes_allowed(n);

	return node_list_allows(allowed->nodes, allowed->count, node);
}

int nodes_resolve(struct nodes *n, struct err *e)
{
	const struct run_opts *o = n->opts;
	const Mosix__NodeRow *row;
	int r;

	if (!o->on || nodes_allowed(n)->nodes)
		return 0;
	msg_free(steal_ptr(n->table));
	if (client_ask_nodes(&n->table, e) < 0)
		return -EPROTO;
	r = node_list_parse(o->on, n->table, &n->on.nodes, &n->on.count, e);
	if (r < 0 || !o->node || !n->on.count)
		return r;
	row = node_find(n->table, o->node);
	if (row && is_allowed(n, row->node))
		return 0;
	return err_set(e, -EINVAL,
		       row ? "node %s is not among those of --on %s"
			   : "there is no node %s in this cluster (--on %s)",
		       o->node, o->on);
}

void nodes_learn_names(struct nodes *n)
{
	if (!n->table)
		(void)client_ask_nodes(&n->table, NULL);
}

bool nodes_allow_home(struct nodes *n)
{
	const struct run_opts *o = n->opts;
	const Mosix__NodeRow *row;

	if (!o->node && !o->on)
		return true;
	nodes_learn_names(n);
	if (!n->table)
		return false;
	row = node_find(n->table, o->node ? o->node : "home");
	return row && row->self && is_allowed(n, row->node);
}

const char *nodes_name(const struct nodes *n, uint32_t node, char *buf, size_t size)
{
	return client_node_name(n->table, node, buf, size);
}
