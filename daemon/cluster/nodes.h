/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The node table holds every node that is in the map or was found by gossip, including this one,
 * with its state and link. All parts send their messages to nodes through it. A message to this
 * node itself comes back through the event loop, so a job's home and the node that runs it need not
 * care whether they are the same machine.
 */
#ifndef MOSIX_DAEMON_CLUSTER_NODES_H
#define MOSIX_DAEMON_CLUSTER_NODES_H

#include <netinet/in.h>
#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>
#include <uthash.h>

#include "common/err.h"
#include "daemon/cluster/gossip/gossip_card_wire.h"
#include "daemon/cluster/links.h"
#include "policy/balance/facts.h"
#include "proto/mosix.pb-c.h"

struct conn;
struct dial;
struct mosixd;
struct peer;

struct node {
	struct mosixd *d;
	uint32_t number;
	struct in_addr addr;
	char name[64];       /* unique; "" = known by its number */
	char given_name[64]; /* from the map or its card; may be shared */
	bool self;
	bool in_map;               /* false: found by gossip, or left over from an earlier map */
	bool removed_from_map;     /* gossip must not re-add it */
	bool map_addr_is_loopback; /* gossip must find its real address */
	bool addr_from_gossip;     /* gossip has supplied its address */
	uint16_t port;             /* TCP and UDP */
	uint64_t identity;         /* random id of the machine; 0 = not known */
	bool has_jobs;             /* has jobs or copies, according to its card */
	int64_t card_requested_ms; /* when its card was last requested */
	struct node_link link;     /* see links.h */
	struct dial *dial;         /* for nodes that we dial */
	struct peer *peer;         /* the link, once both Hellos are accepted */
	uint64_t link_epoch;       /* counts the links, starting at 1 */
	int64_t lost_since_ms;     /* since when it is lost (dead_nodes.h); 0 = not lost */
	int64_t alive_since_ms;    /* since when it is not lost; 0 = lost */
	bool reported_lost;        /* its jobs with deputies have been given up */
	Mosix__NodeInfo *info;     /* from its last Hello; use node_info() */
	/* Its last known version of MOSIX; "" = none. Use node_version(). */
	char version[CARD_VERSION_MAX + 1];
	uint32_t version_incarnation; /* the last one for which gossip has brought the version */
	uint32_t refused_incarnation; /* this and the next: see node_is_refused() */
	bool was_refused;
	Mosix__Load load;
	int64_t load_usec; /* when load was received */
	/* How much its clock differs from ours at least; a slow link lowers these figures. */
	int64_t ahead_ms, behind_ms;
	char link_problem[ERR_MAX]; /* why there is no link; "" = none or not tried */
	UT_hash_handle hh;
};

/* For node_set_problem(). */
#define NODE_OTHER_KEY \
	"it has another cluster key: copy the key of one node to all, then reload mosixd"

void nodes_free(struct mosixd *d);
/* Applies the map to the table: dials new nodes and drops links to changed or removed ones. */
int nodes_sync(struct mosixd *d);
/* Drops all links. links_tick() reopens those that are wanted. */
void nodes_unlink(struct mosixd *d, const char *why);

struct node *nodes_first(struct mosixd *d);
unsigned int nodes_count(struct mosixd *d);
void nodes_sort(struct mosixd *d, int (*cmp)(struct node *a, struct node *b));
struct node *nodes_find(struct mosixd *d, uint32_t number);
struct node *nodes_find_addr(struct mosixd *d, struct in_addr addr);
/* Finds or adds node @number. Returns NULL if the number is invalid or memory runs out. */
struct node *nodes_get(struct mosixd *d, uint32_t number);
/*
 * Records the address, port and name (NULL = unknown) that gossip has found for @n. The map
 * overrides address and name.
 */
void node_set_found(struct node *n, struct in_addr addr, uint16_t port, const char *name);
/* Returns a random other node that is alive and has a known address, or NULL. */
struct node *nodes_random_alive(struct mosixd *d);
/* Returns true if the address of @n is known. */
bool node_is_known(const struct node *n);
/* Returns true if listings show @n. They omit nodes outside the map that gossip has forgotten. */
bool node_is_listed(const struct node *n);
/* Sorts a list of node numbers in ascending order, as balancing needs it. */
void node_numbers_sort(uint32_t *numbers, size_t count);
/* Finds a node by the number, name or address that a user typed. */
struct node *nodes_find_text(struct mosixd *d, const char *text);
/*
 * Returns true if messages can be sent to @n: it is this node, has a link, or is alive and would
 * get a link on demand.
 */
bool node_is_reachable(const struct node *n);
/* Returns true if @n has shown another MOSIX_PROTOCOL, and has not restarted since. */
bool node_is_refused(const struct node *n);
/* Returns true if @n is this node or has a link. */
bool node_is_linked(const struct node *n);
/* Returns the epoch of the link that would carry a message sent now. */
uint64_t node_epoch(const struct node *n);
/* Returns the description of @n, or NULL if it has never sent a Hello. */
const Mosix__NodeInfo *node_info(const struct node *n);
/* Returns the version of MOSIX that @n runs or last ran, or "" if it is not known. */
const char *node_version(const struct node *n);
/* Stores a version that has come from the network. NULL or an invalid one counts as not known. */
void node_take_version(struct node *n, const char *version);
/* Stores the load that @n has just reported. */
void node_take_load(struct node *n, const Mosix__Load *load);
/* Returns "n2" or "node 2", for messages. Two results are valid at a time. */
const char *node_title(struct mosixd *d, uint32_t number);
void node_set_problem(struct node *n, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

/* Return 0, or a negative errno such as -ENOTCONN if the message was not sent. */
int node_send(struct mosixd *d, uint32_t number, uint16_t type, const ProtobufCMessage *m);
int node_send_raw(struct mosixd *d, uint32_t number, uint16_t type, const void *body, size_t len);
/* Returns the connection to a remote node, for flow control, or NULL. */
struct conn *node_conn(struct mosixd *d, uint32_t number);

#endif
