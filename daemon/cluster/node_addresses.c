/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the addresses of nodes; see node_addresses.h. */
#include "daemon/cluster/node_addresses.h"

#include <arpa/inet.h>

#include "daemon/cluster/nodes.h"

struct row {
	Mosix__MfsNode node;
	char address[INET_ADDRSTRLEN];
};

static void fill_row(struct row *row, const struct node *n)
{
	Mosix__MfsNode *m = &row->node;

	mosix__mfs_node__init(m);
	inet_ntop(AF_INET, &n->addr, row->address, sizeof(row->address));
	m->has_node = m->has_port = m->has_self = true;
	m->node = n->number;
	m->name = (char *)n->name;
	m->address = row->address;
	m->port = n->port;
	m->self = n->self;
}

Mosix__MfsNode **node_addresses_list(struct mosixd *d, size_t *ret_count)
{
	const size_t room = nodes_count(d);
	Mosix__MfsNode **list = calloc(room, sizeof(*list) + sizeof(struct row));
	struct row *rows = list ? (struct row *)(void *)(list + room) : NULL;
	size_t count = 0;

	for (const struct node *n = nodes_first(d); rows && n; n = n->hh.next) {
		if (!node_is_known(n))
			continue;
		fill_row(&rows[count], n);
		list[count] = &rows[count].node;
		count++;
	}
	*ret_count = count;
	return list;
}
