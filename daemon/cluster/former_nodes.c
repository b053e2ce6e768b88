/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the nodes that were removed from the map, and filters them out of gossip
 * (former_nodes.h).
 */
#include "daemon/cluster/former_nodes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/state_file.h"
#include "daemon/cluster/nodes.h"

/* The file has one line per node: NUMBER ADDRESS map|former */
#define NODES_FILE CONF_STATE "/nodes"
#define LINE_SIZE 40
#define FILE_SIZE_MAX (65535 * LINE_SIZE)

static void restore_node(struct mosixd *d, uint32_t number, struct in_addr addr, bool in_map)
{
	struct node *n = nodes_get(d, number);

	if (!n || n->self)
		return;
	n->addr = addr;
	n->in_map = in_map;
	n->removed_from_map = !in_map;
}

void former_nodes_load(struct mosixd *d)
{
	_cleanup_free_ char *text = NULL;
	char *rest, *line;

	/* A missing file means that no earlier map is known. */
	if (file_read_at(AT_FDCWD, NODES_FILE, FILE_SIZE_MAX, &text, NULL) < 0)
		return;
	for (rest = text; (line = strsep(&rest, "\n"));) {
		char address[INET_ADDRSTRLEN], where[8];
		struct in_addr a;
		unsigned int number;

		if (sscanf(line, "%u %15s %7s", &number, address, where) == 3 && number &&
		    number <= UINT16_MAX && inet_pton(AF_INET, address, &a) == 1)
			restore_node(d, number, a, !strcmp(where, "map"));
	}
}

static void on_saved(void *unused, int r)
{
	if (r < 0)
		log_warn("Cannot write %s: %s; nodes that leave the map may come back when mosixd "
			 "is restarted",
			 NODES_FILE, strerror(-r));
}

void former_nodes_save(struct mosixd *d)
{
	_cleanup_free_ char *text = calloc(1, (size_t)nodes_count(d) * LINE_SIZE + 1);
	size_t len = 0;

	for (struct node *n = nodes_first(d); text && n; n = n->hh.next)
		if (n->in_map || n->removed_from_map)
			len += (size_t)snprintf(text + len, LINE_SIZE, "%u %s %s\n", n->number,
						inet_ntoa(n->addr), n->in_map ? "map" : "former");
	if (text)
		state_file_write(d->loop,
				 (struct state_file){NODES_FILE, text, 0600, on_saved, NULL});
	else
		on_saved(NULL, -ENOMEM);
}

/* ------------------------------------------------------------------ filtering gossip */

bool is_former_node(struct mosixd *d, uint32_t number, struct in_addr addr)
{
	const struct node *n = nodes_find(d, number);

	return n && n->removed_from_map && (!addr.s_addr || addr.s_addr == n->addr.s_addr);
}

void former_nodes_filter(struct mosixd *d, struct gossip_unpacked *u)
{
	const struct in_addr any = {0};
	uint32_t used = 0;

	for (uint32_t i = 0; i < u->dg.entry_count; i++)
		if (!is_former_node(d, u->entries[i].facts.node, any))
			u->entries[used++] = u->entries[i];
	u->dg.entry_count = used;
	used = 0;
	for (uint32_t i = 0; i < u->dg.update_count; i++)
		if (!is_former_node(d, u->updates[i].node, any))
			u->updates[used++] = u->updates[i];
	u->dg.update_count = used;
}
