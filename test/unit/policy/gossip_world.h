/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A network of gossiping nodes in simulated time. Datagrams take a millisecond, may be lost, and do
 * not cross a partition. All nodes share one clock, so that tests know the true age of a report.
 */
#ifndef MOSIX_TEST_GOSSIP_WORLD_H
#define MOSIX_TEST_GOSSIP_WORLD_H

#include "policy/gossip/gossip.h"
#include "policy/gossip/wire.h"
#include "policy/random.h"

struct world_mail {
	struct world_mail *next;
	int64_t at;
	uint32_t from, to;
	size_t len;
	uint8_t bytes[];
};

struct world_node {
	struct world *w;
	struct gossip *g; /* NULL: not running */
	uint32_t number;
	uint32_t next;      /* next node of the same phase; 0 = none */
	uint32_t part;      /* partition; datagrams stay within one */
	bool frozen;        /* does not tick; its datagrams wait until it thaws */
	uint64_t bytes;     /* sent, including headers */
	uint64_t datagrams; /* sent */
};

struct world {
	struct random random;
	struct gossip_config config;
	int64_t now;
	uint32_t count;           /* nodes 1 … count */
	struct world_node *nodes; /* [1 … count] */
	uint32_t *by_phase;       /* [ms within a step]: first node that ticks then */
	struct world_mail *first, **tail;
	uint32_t loss_percent;
	bool clock_set_back; /* nodes that start now get a low incarnation */
	/*
	 * Events counted over all nodes. A death is false if the node runs in the same partition.
	 */
	uint64_t suspected, died, false_deaths;
};

/* Creates a world in which no node runs yet. A NULL @config selects the defaults. */
struct world *world_new(uint32_t count, uint64_t seed, const struct gossip_config *config);
struct world *world_free(struct world *w);
/* Starts all nodes, each knowing all others. */
void world_start_all(struct world *w);
/* Starts a node that knows only @seed_node, or no node if that is 0. */
void world_start(struct world *w, uint32_t node, uint32_t seed_node);
void world_kill(struct world *w, uint32_t node);
void world_run(struct world *w, int64_t ms);
/* Returns how many other running nodes in @part see @node in @state. */
uint32_t world_see(struct world *w, uint32_t part, uint32_t node, enum gossip_state state);
/* Returns true if every running node sees exactly the running nodes of its partition as alive. */
bool world_right(struct world *w);
/* Runs until world_right(). Returns the ms that this took, or -1 if it takes more than @max. */
int64_t world_settle(struct world *w, int64_t max);
/* Returns the mean age of the nodes' reports about each other, in gossip steps. */
double world_age(struct world *w);

#endif
