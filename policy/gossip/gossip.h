/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Gossip tells each node which nodes are in the cluster, whether they are alive, and how loaded
 * they are. In each step a node pushes its freshest entries to a random node, or pulls from the
 * node about which it knows least. Every exchange also serves as a probe and carries news about
 * members.
 *
 * The code is pure, and daemon/cluster/ and mosix-sim both run it. Events are calls that bring the
 * time, actions are calls of struct gossip_ops, and random numbers come from a seed.
 * gossip_receive() is in exchange.c, and the other functions are in gossip.c.
 *
 * Sources: Amar, Barak, Drezner, Okun, "Randomized gossip algorithms for maintaining a distributed
 * bulletin board with guaranteed age properties"; Das, Gupta, Motivala, "SWIM: Scalable
 * weakly-consistent infection-style process group membership protocol"; Dadgar, Phillips, Currey,
 * "Lifeguard: local health awareness for more accurate failure detection".
 */
#ifndef MOSIX_POLICY_GOSSIP_GOSSIP_H
#define MOSIX_POLICY_GOSSIP_GOSSIP_H

#include <stddef.h>
#include <stdint.h>

#include "policy/balance/facts.h"

enum {
	GOSSIP_NODE_MAX = 65535, /* node numbers run from 1 to this */
	GOSSIP_STEP_MS = 500,
	GOSSIP_WINDOW = 26,       /* entries per datagram, with the sender's: ≤ 3 kB/s */
	GOSSIP_WINDOW_MAX = 64,   /* upper limit of the window */
	GOSSIP_BOARD = 1024,      /* entries kept */
	GOSSIP_UPDATES_MAX = 128, /* per datagram */
};

enum gossip_state {
	GOSSIP_UNKNOWN, /* listed in the map or as a seed, but never heard of */
	GOSSIP_ALIVE,
	GOSSIP_SUSPECT, /* does not answer; counts as alive until it is declared dead */
	GOSSIP_DEAD,
	GOSSIP_LEFT, /* shut down cleanly */
	GOSSIP_STATES,
};

const char *gossip_state_name(enum gossip_state s);

/* A node's report of its load. facts.age_ms is the age of the report at the time of sending. */
struct gossip_entry {
	struct node_facts facts;
	uint32_t incarnation;
	uint32_t seq; /* within an incarnation: higher is newer */
};

/* News about a member. */
struct gossip_update {
	uint32_t node;
	uint32_t incarnation;
	uint32_t by; /* GOSSIP_SUSPECT: the node that suspects it */
	enum gossip_state state;
};

enum gossip_kind {
	GOSSIP_PUSH,   /* entries, updates; answered by ACK */
	GOSSIP_ACK,    /* answers PUSH, PING and RELAY; updates */
	GOSSIP_PULL,   /* asks for ANSWER */
	GOSSIP_ANSWER, /* entries, updates */
	GOSSIP_PING,   /* answered by ACK */
	GOSSIP_RELAY,  /* asks to ping `target`; answered by ACK, or NACK if it is silent */
	GOSSIP_NACK,
	GOSSIP_NEWS,   /* updates that should not wait */
	GOSSIP_SYNC,   /* asks for a page of all members from number `target` on */
	GOSSIP_SYNCED, /* updates: the page; `target`: where the next begins, 0 = end */
	GOSSIP_KINDS,
};

/* The entries and updates are borrowed: copy whatever must outlive the call. */
struct gossip_datagram {
	enum gossip_kind kind;
	uint32_t from;
	uint32_t incarnation; /* of the sender */
	uint32_t probe;       /* chosen by the asker, repeated in the reply; 0 = none */
	uint32_t target;      /* RELAY, SYNC, SYNCED */
	uint32_t entry_count, update_count;
	const struct gossip_entry *entries;
	const struct gossip_update *updates;
};

/* A change in what this node believes of another. */
struct gossip_news {
	uint32_t node;
	enum gossip_state was, is; /* from UNKNOWN to ALIVE: the node joined */
	uint32_t incarnation;
	uint32_t from; /* the node that reported it; self = found out here */
};

/* Called during gossip_tick(), gossip_receive(), …; must not call back into the same gossip. */
struct gossip_ops {
	void (*send)(void *arg, uint32_t to, const struct gossip_datagram *dg);
	void (*news)(void *arg, const struct gossip_news *news); /* may be NULL */
};

struct gossip_config {
	uint32_t self;        /* this node's number */
	uint32_t incarnation; /* higher at each start, e.g. seconds since the epoch */
	uint32_t step_ms;
	uint32_t window;
	uint32_t board;
};

struct gossip;

/* Sets @c to the defaults. */
void gossip_config_init(struct gossip_config *c, uint32_t self, uint32_t incarnation);
/* Returns NULL if out of memory. @ops is not copied. */
struct gossip *gossip_new(const struct gossip_config *c, uint64_t seed, int64_t now_ms,
			  const struct gossip_ops *ops, void *arg);
struct gossip *gossip_free(struct gossip *g); /* returns NULL */

/* ------------------------------------------------------------------ events */

/*
 * Makes a step if one is due, at most one per call; call it at least every step_ms. If this node
 * hung, the time that it missed does not count against other nodes. All times are monotonic.
 */
void gossip_tick(struct gossip *g, int64_t now_ms);
/*
 * Handles a datagram from another node. The caller has checked that it is authentic and not a
 * replay. Implausible contents are ignored.
 */
void gossip_receive(struct gossip *g, int64_t now_ms, const struct gossip_datagram *dg);
/* Sets this node's own facts. @own->node and @own->age_ms are ignored. */
void gossip_set_facts(struct gossip *g, const struct node_facts *own);
/*
 * Adds a member that is known from the map, a seed or a Hello. With @alive it counts as alive at
 * once (the simulator starts that way); otherwise it is UNKNOWN until it is heard. With @keep it is
 * not forgotten when dead. For an existing member only @keep has an effect. Returns 0, -ENOMEM, or
 * -EINVAL for a bad node number.
 */
int gossip_add(struct gossip *g, uint32_t node, bool alive, bool keep);
/* Removes a member that has left the map. It returns if gossip hears of it again. */
void gossip_remove(struct gossip *g, uint32_t node);
/* Announces at once that this node shuts down. Later ticks and datagrams have no effect. */
void gossip_leave(struct gossip *g, int64_t now_ms);

/* ------------------------------------------------------------------ queries */

/*
 * Returns the state of @node; GOSSIP_UNKNOWN if it is no member. This node is alive until it
 * leaves.
 */
enum gossip_state gossip_state(const struct gossip *g, uint32_t node, uint32_t *ret_incarnation);
uint32_t gossip_alive(const struct gossip *g); /* alive or suspect, this node included */
uint32_t gossip_incarnation(const struct gossip *g);
/*
 * Returns the local health, from 0 (this node hears and answers well) to 8. Timeouts are multiplied
 * by 1 + health.
 */
uint32_t gossip_health(const struct gossip *g);
/*
 * Copies the facts of other nodes that are alive or suspect, freshest first and with age_ms set.
 * Returns their number.
 */
size_t gossip_facts(const struct gossip *g, int64_t now_ms, struct node_facts *ret, size_t max);
/* Copies the facts of @node. Returns false if the board has none. */
bool gossip_facts_of(const struct gossip *g, int64_t now_ms, uint32_t node, struct node_facts *ret);

#endif
