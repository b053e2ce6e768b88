/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the node table in line with the map and gossip, makes the nodes' names unique, and looks up
 * nodes. Sends each message over the node's link, into the queue for that link, or back to this
 * node (nodes.h).
 */
#include "daemon/cluster/nodes.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/cleanup.h"
#include "common/config/hosts.h"
#include "common/net/message.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/dial.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/former_nodes.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/peer.h"
#include "proto/messages.h"

static void node_unlink(struct node *n, const char *why)
{
	link_discard_queue(n);
	n->dial = dial_free(n->dial);
	if (n->peer)
		peer_drop(n->peer, why);
}

void nodes_free(struct mosixd *d)
{
	struct node *n, *tmp;

	HASH_ITER (hh, d->nodes, n, tmp) {
		node_unlink(n, "mosixd ends");
		link_free_waits(n);
		HASH_DEL(d->nodes, n);
		msg_free(n->info);
		free(n);
	}
}

static struct node *node_add(struct mosixd *d, uint32_t number)
{
	struct node *n = calloc(1, sizeof(*n));

	if (!n)
		return NULL;
	n->d = d;
	n->number = number;
	n->self = number == d->config.self;
	n->link_epoch = n->self;
	n->port = d->config.conf.port;
	mosix__load__init(&n->load);
	HASH_ADD(hh, d->nodes, number, sizeof(n->number), n);
	return n;
}

struct node *nodes_get(struct mosixd *d, uint32_t number)
{
	struct node *n = nodes_find(d, number);

	return n || number < 1 || number > UINT16_MAX ? n : node_add(d, number);
}

/* Returns the node that owns the name @called: the one in the map, else the lowest number. */
static const struct node *owner_of_name(struct mosixd *d, const char *called)
{
	const struct node *ret = NULL;

	for (const struct node *n = d->nodes; n; n = n->hh.next) {
		if (!node_is_known(n) || strcasecmp(n->given_name, called) != 0)
			continue;
		if (!ret || n->in_map > ret->in_map ||
		    (n->in_map == ret->in_map && n->number < ret->number))
			ret = n;
	}
	return ret;
}

/*
 * Makes the name @called unique, since machines that boot one image may share a host name. All
 * nodes but its owner get their number appended.
 */
static void make_names_unique(struct mosixd *d, const char *called)
{
	const struct node *owner = *called ? owner_of_name(d, called) : NULL;

	for (struct node *n = d->nodes; owner && n; n = n->hh.next) {
		if (strcasecmp(n->given_name, called) != 0)
			continue;
		if (n == owner || n->in_map)
			snprintf(n->name, sizeof(n->name), "%s", n->given_name);
		else
			snprintf(n->name, sizeof(n->name), "%.56s-%u", n->given_name, n->number);
	}
}

static void node_set_name(struct node *n, const char *name)
{
	n->name[0] = '\0';
	snprintf(n->given_name, sizeof(n->given_name), "%s", map_name_problem(name) ? "" : name);
	make_names_unique(n->d, n->given_name);
}

static int node_sync(struct mosixd *d, const struct map_node *m)
{
	struct node *n = nodes_get(d, m->number);

	if (!n)
		return -ENOMEM;
	n->map_addr_is_loopback = !n->self && m->by_name && address_is_loopback(m->addr);
	if (!n->map_addr_is_loopback && node_is_known(n) && n->addr.s_addr != m->addr.s_addr)
		node_unlink(n, "its address changed in the map");
	n->in_map = true;
	n->removed_from_map = false;
	if (!n->map_addr_is_loopback || !n->addr_from_gossip)
		n->addr = m->addr;
	if (n->map_addr_is_loopback && !n->addr_from_gossip)
		node_set_problem(
			n,
			"its name resolves to %s in /etc/hosts of this node: write its real "
			"address there or into the map",
			inet_ntoa(m->addr));
	snprintf(n->name, sizeof(n->name), "%s", m->name);
	snprintf(n->given_name, sizeof(n->given_name), "%s", m->name);
	return 0;
}

static void leave_map(struct node *n)
{
	n->in_map = n->addr_from_gossip = n->map_addr_is_loopback = false;
	n->removed_from_map = !n->self;
	n->identity = 0;
	node_unlink(n, "it is no longer in the map");
	gossip_io_forget(n);
}

/* Adds this node to the table even if the map does not list it. */
static int sync_self(struct mosixd *d)
{
	const struct map_node *self = &d->config.own_node;
	struct node *n = nodes_get(d, self->number);

	if (!n)
		return -ENOMEM;
	n->addr_from_gossip = true;
	n->addr = self->addr;
	node_set_name(n, self->name);
	return 0;
}

void nodes_unlink(struct mosixd *d, const char *why)
{
	for (struct node *n = d->nodes; n; n = n->hh.next)
		if (n->peer || n->dial)
			node_unlink(n, why);
}

int nodes_sync(struct mosixd *d)
{
	struct node *n, *tmp;
	int r = 0;

	HASH_ITER (hh, d->nodes, n, tmp) {
		if (n->in_map && !map_by_number(&d->config.map, n->number))
			leave_map(n);
		/* Without a map all nodes join through seeds, so none is excluded. */
		n->removed_from_map = n->removed_from_map && d->config.map.count;
	}
	r = sync_self(d);
	for (uint32_t i = 0; i < d->config.map.count && r == 0; i++)
		r = node_sync(d, &d->config.map.nodes[i]);
	former_nodes_save(d);
	gossip_io_sync(d);
	links_tick(d);
	return r;
}

/* ------------------------------------------------------------------ nodes found by gossip */

bool node_is_known(const struct node *n)
{
	return (n->in_map && !n->map_addr_is_loopback) || n->addr_from_gossip;
}

bool node_is_listed(const struct node *n)
{
	return n->in_map || n->self ||
	       (n->addr_from_gossip && gossip_io_state(n, NULL) != GOSSIP_UNKNOWN);
}

void node_set_found(struct node *n, struct in_addr addr, uint16_t port, const char *name)
{
	bool by_map = n->in_map && !n->map_addr_is_loopback;
	bool changed = !node_is_known(n) || (!by_map && n->addr.s_addr != addr.s_addr);

	if (n->self)
		return;
	n->port = port;
	if (by_map)
		return;
	if (changed && node_is_known(n))
		node_unlink(n, "its address changed");
	name = n->in_map ? NULL : name;
	changed |= name && strcmp(n->given_name, name) != 0;
	n->addr_from_gossip = true;
	n->removed_from_map = false;
	n->addr = addr;
	if (name && changed)
		node_set_name(n, name);
	if (!changed)
		return;
	links_tick(n->d);
	PUBLISH(n->d, nodes_changed, n->d);
}

struct node *nodes_random_alive(struct mosixd *d)
{
	struct node *n, *ret = NULL;
	unsigned int seen = 0;

	for (n = d->nodes; n; n = n->hh.next) {
		if (n->self || !node_is_known(n) || !gossip_io_is_alive(n))
			continue;
		/* Reservoir sampling; random() is good enough here. */
		if ((unsigned int)random() % ++seen == 0)
			ret = n;
	}
	return ret;
}

static int compare_numbers(const void *a, const void *b)
{
	const uint32_t *x = a, *y = b;

	return *x < *y ? -1 : *x > *y;
}

void node_numbers_sort(uint32_t *numbers, size_t count)
{
	if (count)
		qsort(numbers, count, sizeof(*numbers), compare_numbers);
}

/* ------------------------------------------------------------------ look-ups and sending */

struct node *nodes_first(struct mosixd *d)
{
	return d->nodes;
}

unsigned int nodes_count(struct mosixd *d)
{
	return HASH_COUNT(d->nodes);
}

void nodes_sort(struct mosixd *d, int (*cmp)(struct node *a, struct node *b))
{
	HASH_SORT(d->nodes, cmp);
}

struct node *nodes_find(struct mosixd *d, uint32_t number)
{
	struct node *n;

	HASH_FIND(hh, d->nodes, &number, sizeof(number), n);
	return n;
}

struct node *nodes_find_addr(struct mosixd *d, struct in_addr addr)
{
	struct node *n;

	for (n = d->nodes; n; n = n->hh.next)
		if (node_is_known(n) && n->addr.s_addr == addr.s_addr)
			return n;
	return NULL;
}

struct node *nodes_find_text(struct mosixd *d, const char *text)
{
	const struct map_node *m = map_by_text(&d->config.map, text);
	struct in_addr a;
	struct node *n;

	if (m)
		return nodes_find(d, m->number);
	if (inet_pton(AF_INET, text, &a) == 1)
		return nodes_find_addr(d, a);
	for (n = d->nodes; n && *text; n = n->hh.next) {
		char number[16];

		snprintf(number, sizeof(number), "%u", n->number);
		if (node_is_known(n) && (!strcasecmp(n->name, text) || !strcmp(number, text)))
			return n;
	}
	return NULL;
}

bool node_is_reachable(const struct node *n)
{
	return node_is_linked(n) || (n && link_can_be_made(n));
}

bool node_is_refused(const struct node *n)
{
	uint32_t incarnation;

	if (!n->was_refused)
		return false;
	(void)gossip_io_state(n, &incarnation);
	return incarnation == n->refused_incarnation;
}

bool node_is_linked(const struct node *n)
{
	return n && node_is_known(n) && (n->self || n->peer);
}

uint64_t node_epoch(const struct node *n)
{
	return node_is_linked(n) ? n->link_epoch : n->link_epoch + 1;
}

const Mosix__NodeInfo *node_info(const struct node *n)
{
	return n->self ? n->d->own_info : n->info;
}

const char *node_version(const struct node *n)
{
	return n->self ? n->d->own_info->version : n->version;
}

void node_take_version(struct node *n, const char *version)
{
	snprintf(n->version, sizeof(n->version), "%s",
		 version && is_version_valid(version) ? version : "");
}

void node_take_load(struct node *n, const Mosix__Load *load)
{
	if (!n || n->self || !load)
		return;
	load_copy(&n->load, load);
	n->load_usec = clock_usec();
}

const char *node_title(struct mosixd *d, uint32_t number)
{
	static char text[2][96];
	static unsigned int turn;
	struct node *n = nodes_find(d, number);
	char *s = text[turn++ % 2];

	if (n && n->name[0])
		snprintf(s, sizeof(text[0]), "%s", n->name);
	else
		snprintf(s, sizeof(text[0]), "node %u", number);
	return s;
}

void node_set_problem(struct node *n, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(n->link_problem, sizeof(n->link_problem), fmt, ap);
	va_end(ap);
}

int node_send_raw(struct mosixd *d, uint32_t number, uint16_t type, const void *body, size_t len)
{
	struct node *n = nodes_find(d, number);

	if (!node_is_reachable(n))
		return -ENOTCONN;
	/* The receiver would close the link on an oversized message. */
	if (len > message_info(type)->max)
		return -EMSGSIZE;
	if (n->self)
		return loopback_send(d, type, body, len);
	link_mark_used(n);
	if (!n->peer)
		return link_queue(n, type, body, len);
	/* Every error ends the link, and the log gets the reason. */
	return conn_send_raw(peer_conn(n->peer), type, body, len) < 0 ? -ENOTCONN : 0;
}

int node_send(struct mosixd *d, uint32_t number, uint16_t type, const ProtobufCMessage *m)
{
	_cleanup_free_ uint8_t *body = NULL;
	size_t len;
	int r;

	r = msg_pack(m, &body, &len);
	if (r < 0)
		return r;
	return node_send_raw(d, number, type, body, len);
}

struct conn *node_conn(struct mosixd *d, uint32_t number)
{
	struct node *n = nodes_find(d, number);

	return n && n->peer ? peer_conn(n->peer) : NULL;
}
