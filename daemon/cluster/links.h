/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Decides to which nodes mosixd keeps links. In a cluster of up to [cluster] mesh nodes, every pair
 * is linked and the node with the lower number dials. In a larger cluster, either side dials when
 * it has a message to send. Such a link stays while the nodes share a job or await an answer, and
 * is dropped a minute after its last use.
 */
#ifndef MOSIX_DAEMON_CLUSTER_LINKS_H
#define MOSIX_DAEMON_CLUSTER_LINKS_H

#include <stddef.h>
#include <stdint.h>

struct link_wait;
struct mosixd;
struct node;
struct queued_message;

/* The link state inside struct node. */
struct node_link {
	struct queued_message *queue; /* messages that wait for the link */
	unsigned int queued;
	size_t queued_bytes;
	struct link_wait *waits; /* see link_wait() */
	int64_t used_ms;         /* last message in either direction, except Ping; 0 = none */
	int64_t failed_ms;       /* last failure to connect; 0 = none since the last link */
	bool marked;             /* the nodes share a job, or an answer is awaited */
	int64_t one_protocol_ms; /* since when only TCP or only UDP works; 0 = no; -1 = reported */
};

/* Opens and drops links. Runs at each gossip step and whenever the nodes change. */
void links_tick(struct mosixd *d);
/* Returns true if this node should keep a link to @n, or try to get one. */
bool link_is_wanted(const struct node *n);
/* Returns true if a link to @n would be made on demand to send a message. */
bool link_can_be_made(const struct node *n);
/* Notes that a message to or from @n has used the link. */
void link_mark_used(struct node *n);
/* Marks the link to @node as needed until the next links_tick(). Call it from mark_links. */
void links_mark(struct mosixd *d, uint32_t node);
/* Starts to dial @n although there is no message to send yet. */
void link_make(struct node *n);
/* Queues a message until the link is up. Returns 0, -ENOTCONN if the queue is full, or -ENOMEM. */
int link_queue(struct node *n, uint16_t type, const void *body, size_t len);

/* Ends a wait for a link. @a and @b identify the caller's object, which may be gone by then. */
typedef void link_wait_fn(struct mosixd *d, uint64_t a, uint64_t b);
/*
 * Returns true if a message should wait, because @n may soon have a better link than now: the link
 * has stalled, or gossip hears a node that has none. After a cut has healed, TCP may pause for so
 * long that the old link still times out, and nobody would know whether the message has arrived.
 */
bool link_is_awaited(const struct node *n);
/*
 * If link_is_awaited(), returns true and calls @fn later: when a link works, or when there is none
 * and none is likely to come. Otherwise returns false, and the caller goes on at once.
 */
bool link_wait(struct node *n, link_wait_fn *fn, uint64_t a, uint64_t b);
/* Ends all waits, because the link works. */
void link_end_waits(struct node *n);
/* Forgets all waits without a call. */
void link_free_waits(struct node *n);

/* Tell the other parts that the link is up, or down. The first also sends the queued messages. */
void link_went_up(struct node *n);
void link_went_down(struct node *n);
/*
 * Handles a failure to reach @n outside a mesh: publishes link_failed and discards the queue. If
 * messages were lost, also publishes link_down.
 */
void link_failed(struct node *n);
void link_discard_queue(struct node *n);

#endif
