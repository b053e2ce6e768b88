/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * State and functions that the parts of gossip share: gossip.c (entry points), suspicion.c (states
 * of members), probe.c (failure detection) and exchange.c (datagrams).
 */
#ifndef MOSIX_POLICY_GOSSIP_GOSSIP_PRIV_H
#define MOSIX_POLICY_GOSSIP_GOSSIP_PRIV_H

#include "policy/gossip/board.h"
#include "policy/gossip/gossip.h"
#include "policy/gossip/membership.h"
#include "policy/random.h"

enum {
	PROBES_MAX = 16,      /* in flight, including those relayed for other nodes */
	RELAYS = 3,           /* nodes asked to ping a node that does not answer */
	HEALTH_MAX = 8,       /* limit of Lifeguard's local health */
	CONFIRMATIONS = 3,    /* needed to shrink a suspicion to its shortest timeout */
	NEWS_KEPT = 64,       /* updates kept for spreading */
	NEWS_SENT = 8,        /* updates per datagram */
	HEARSAY_SENT = 2,     /* random members per datagram, in case news was missed */
	PAGE_UPDATES = 64,    /* updates per SYNCED */
	LONELY_STEPS = 6,     /* steps of total silence until this node is cut off */
	HEARD_STEPS = 4,      /* steps for which a sign of life outweighs others' claims */
	CONTACT_STEPS = 5,    /* least mean interval between pings of absent members */
	HOPE_STEPS = 10,      /* steps of pinging absent members after one came back */
	EAGER_PER_STEP = 2,   /* NEWS datagrams */
	ANSWERS_PER_STEP = 6, /* in 1/8 ANSWER; bounds the bytes per second */
	ANSWERS_MAX = 32,     /* in 1/8 ANSWER; the most that can be saved up */
	LEAVE_TELLS = 8,
	TRIES_PER_STEP = 4,     /* pings of members never heard of */
	SYNC_STEPS = 2,         /* between pages */
	RESYNC_STEPS = 40,      /* between rounds */
	TOMBSTONE_STEPS = 1200, /* 10 minutes */
};

struct probe {
	uint32_t id; /* 0 = free */
	uint32_t node;
	uint32_t origin, origin_id; /* relay: the asker and its probe; 0 = our own probe */
	int64_t since;              /* by g->clock */
	bool indirect;
	uint8_t relays, nacks;
};

struct suspicion {
	uint32_t node;
	uint32_t by[CONFIRMATIONS + 1];
	uint32_t count;
	bool lonely;      /* suspected only because this node is cut off */
	int64_t since;    /* by g->clock */
	int64_t since_ms; /* real time */
};

struct spread {
	struct gossip_update update;
	uint32_t sent;
};

struct gossip {
	struct gossip_config config;
	const struct gossip_ops *ops;
	void *arg;
	struct random random;
	struct gossip_entry own;
	struct members members;
	struct board board;

	int64_t now;                  /* real time of the current event */
	int64_t last_step, next_step; /* real time */
	int64_t clock;                /* ms in which this node was awake; timeouts use this clock */
	int64_t heard;                /* clock value at the last datagram received */
	bool lonely;                  /* no datagram has come for LONELY_STEPS */
	uint32_t step;
	uint32_t hopeful; /* remaining HOPE_STEPS */
	uint32_t health;
	uint32_t last_probe;
	bool left;

	struct probe probes[PROBES_MAX];
	uint32_t probe_count;
	struct suspicion *suspicions;
	uint32_t suspicion_count;
	size_t suspicion_size;
	struct spread news[NEWS_KEPT];
	uint32_t news_head, news_count;

	/* Valid during one event: */
	uint32_t from;             /* sender of the datagram */
	struct gossip_update told; /* update about the sender, to send to it; node 0 = none */
	bool answered;             /* a datagram went back to the sender */
	bool refuted;              /* this node has a new incarnation */
	bool eager;                /* there is news that should not wait */
	uint32_t eager_left;       /* NEWS datagrams left in this step */
	uint32_t answers;          /* budget of ANSWER datagrams, in 1/8 */

	bool sync_wanted;
	uint32_t sync_from, sync_next; /* node asked for the member table; next page */
	uint32_t sync_asked;           /* the page that was asked for last */
	uint32_t sync_step;            /* step in which a page was last asked for */
	uint32_t untried;              /* non-zero if some members may not be pinged yet */
};

/* suspicion.c */
void member_update(struct gossip *g, const struct gossip_update *u);
/* Records that a datagram came from @node. */
void member_heard(struct gossip *g, uint32_t node, uint32_t incarnation);
void member_entry(struct gossip *g, const struct gossip_entry *e);
void member_suspect(struct gossip *g, uint32_t node);
void suspicions_run(struct gossip *g);
/* Suspects all members because this node hears nobody. The next datagram ends that. */
void lonely_begin(struct gossip *g);
void lonely_end(struct gossip *g);
void members_sweep(struct gossip *g);
void member_remove(struct gossip *g, uint32_t node, struct member *m);
void news_add(struct gossip *g, uint32_t node, uint32_t incarnation, enum gossip_state state,
	      uint32_t by, bool eager);
uint32_t news_collect(struct gossip *g, struct gossip_update *ret, uint32_t max);

/* probe.c */
/*
 * Starts a probe of @node and returns its id for the datagram. Returns 0 if @node is being probed
 * already or too many probes are in flight.
 */
uint32_t probe_start(struct gossip *g, uint32_t node);
bool probe_is_pending(const struct gossip *g, uint32_t node);
/* Probes a node that another node reports as suspect or dead. */
void probe_check(struct gossip *g, uint32_t node);
void probe_relay(struct gossip *g, const struct gossip_datagram *dg);
void probe_answered(struct gossip *g, const struct gossip_datagram *dg);
void probes_forget(struct gossip *g, uint32_t node);
void probes_run(struct gossip *g);

/* exchange.c */
void send_updates(struct gossip *g, uint32_t to, enum gossip_kind kind, uint32_t probe,
		  uint32_t target);
void send_entries(struct gossip *g, uint32_t to, enum gossip_kind kind, uint32_t probe);
void send_eager(struct gossip *g);
void exchange_step(struct gossip *g);

/* Returns the update that states what this node believes of @node, whose record is @m. */
static inline struct gossip_update member_as_update(const struct gossip *g, uint32_t node,
						    const struct member *m)
{
	return (struct gossip_update){
		.node = node,
		.incarnation = m->incarnation,
		.state = m->state,
		.by = m->state == GOSSIP_SUSPECT ? g->config.self : 0,
	};
}

#endif
