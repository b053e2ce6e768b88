/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Opens and drops links as they are needed, queues messages until a link is up, lets callers
 * wait for a link that works, and detects firewalls that block only TCP or only UDP (links.h).
 */
#include "daemon/cluster/links.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/dial.h"
#include "daemon/cluster/dispatch.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/cluster/peer.h"
#include "daemon/cluster/pending_requests.h"

#define KEEP_MS TEST_NUMBER("links/keep-ms", 60000)
#define FAILED_MS 5000 /* a node counts as unreachable this long after a failure */
#define HALF_MS 8000   /* TCP or UDP may lag this long before a firewall is blamed */
#define WAIT_MS 5000   /* gossip may hear a node this long before its link is up */
#define QUEUE_MAX 256
#define QUEUE_BYTES_MAX (8u << 20)

static bool may_be_alive(const struct node *n)
{
	enum gossip_state s = gossip_io_state(n, NULL);

	return s == GOSSIP_ALIVE || s == GOSSIP_SUSPECT || (s == GOSSIP_UNKNOWN && n->in_map);
}

bool link_is_wanted(const struct node *n)
{
	/* Do not dial dead nodes: gossip reports when they come back. */
	if (n->self || !node_is_known(n) || !may_be_alive(n))
		return false;
	return n->d->full_mesh || n->link.queue || n->link.waits || n->link.marked ||
	       (n->link.used_ms && clock_ms() - n->link.used_ms < KEEP_MS);
}

bool link_can_be_made(const struct node *n)
{
	return !n->d->full_mesh && !n->self && node_is_known(n) && gossip_io_is_alive(n) &&
	       !node_is_refused(n) &&
	       (!n->link.failed_ms || clock_ms() - n->link.failed_ms >= FAILED_MS);
}

void link_mark_used(struct node *n)
{
	n->link.used_ms = clock_ms();
}

/* ------------------------------------------------------------------ waiting for a link */

struct link_wait {
	link_wait_fn *fn;
	uint64_t a, b;
	int64_t since_ms; /* when the wait began, or when it last saw a stalled link */
	struct link_wait *prev, *next;
};

bool link_is_awaited(const struct node *n)
{
	if (n->peer)
		return peer_is_stalled(n->peer);
	return !n->self && node_is_known(n) && gossip_io_is_alive(n) && !link_can_be_made(n);
}

bool link_wait(struct node *n, link_wait_fn *fn, uint64_t a, uint64_t b)
{
	struct link_wait *w = n && link_is_awaited(n) ? malloc(sizeof(*w)) : NULL;

	if (!w)
		return false;
	*w = (struct link_wait){.fn = fn, .a = a, .b = b, .since_ms = clock_ms()};
	DL_APPEND(n->link.waits, w);
	return true;
}

static void end_first_wait(struct node *n)
{
	struct link_wait *w = n->link.waits;

	DL_DELETE(n->link.waits, w);
	w->fn(n->d, w->a, w->b);
	free(w);
}

void link_end_waits(struct node *n)
{
	while (n->link.waits && !link_is_awaited(n))
		end_first_wait(n);
}

void link_free_waits(struct node *n)
{
	struct link_wait *w, *next;

	DL_FOREACH_SAFE (n->link.waits, w, next)
		free(w);
	n->link.waits = NULL;
}

/* A stalled link recovers or ends within seconds. Only then does the time for a new one count. */
static void expire_waits(struct node *n)
{
	const int64_t now_ms = clock_ms();
	struct link_wait *w;

	if (n->peer)
		DL_FOREACH (n->link.waits, w)
			w->since_ms = now_ms;
	link_end_waits(n);
	while (n->link.waits && now_ms - n->link.waits->since_ms >= WAIT_MS)
		end_first_wait(n);
}

/* ------------------------------------------------------------------ queued messages */

int link_queue(struct node *n, uint16_t type, const void *body, size_t len)
{
	struct node_link *l = &n->link;

	if (l->queued >= QUEUE_MAX || l->queued_bytes + len > QUEUE_BYTES_MAX)
		return -ENOTCONN;
	if (message_queue_add(&l->queue, type, body, len) < 0)
		return -ENOMEM;
	l->queued++;
	l->queued_bytes += len;
	if (!n->dial)
		(void)dial_new(&n->dial, n);
	return 0;
}

void link_make(struct node *n)
{
	link_mark_used(n);
	if (!n->dial && !n->peer)
		(void)dial_new(&n->dial, n);
}

static struct queued_message *link_dequeue(struct node_link *l)
{
	struct queued_message *m = message_queue_take(&l->queue);

	if (m) {
		l->queued--;
		l->queued_bytes -= m->len;
	}
	return m;
}

static void link_flush(struct node *n)
{
	struct queued_message *m;

	n->link.failed_ms = 0;
	/* A failed send closes the link later, from the event loop, so n->peer stays valid here. */
	while (n->peer && (m = link_dequeue(&n->link))) {
		conn_send_raw(peer_conn(n->peer), m->type, m->body, m->len);
		free(m);
	}
}

void link_went_up(struct node *n)
{
	n->lost_since_ms = 0;
	PUBLISH(n->d, link_up, n);
	link_flush(n);
	link_end_waits(n);
	PUBLISH(n->d, link_ready, n);
}

void link_went_down(struct node *n)
{
	PUBLISH_TOP_DOWN(n->d, link_down, n);
	pending_requests_node_down(n);
}

void link_discard_queue(struct node *n)
{
	struct queued_message *m;

	while ((m = link_dequeue(&n->link)))
		free(m);
}

void link_failed(struct node *n)
{
	bool lost = n->link.queue != NULL;

	if (n->d->full_mesh || n->peer)
		return;
	n->link.failed_ms = clock_ms();
	link_discard_queue(n);
	PUBLISH(n->d, link_failed, n);
	if (lost)
		link_went_down(n);
}

/* ------------------------------------------------------------------ periodic work */

static void update_mesh(struct mosixd *d)
{
	uint32_t alive = 1;

	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		alive += !n->self && node_is_known(n) && may_be_alive(n);
	d->full_mesh = alive <= d->config.conf.mesh;
}

void links_mark(struct mosixd *d, uint32_t node)
{
	struct node *n = nodes_find(d, node);

	if (n)
		n->link.marked = true;
}

static void mark_shared(struct mosixd *d)
{
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		n->link.marked = false;
	/* The list of pending requests may not exist yet during start-up. */
	if (d->pending_requests)
		pending_requests_mark_nodes(d);
	PUBLISH(d, mark_links, d);
}

/*
 * Reports a firewall if only one of the link (TCP) and gossip (UDP) works; there is no other sign.
 */
static void detect_firewall(struct node *n)
{
	bool heard = gossip_io_is_alive(n);
	/* If this node is the one that dials, dial.c reports why there is no link. */
	bool waits = n->d->full_mesh && n->number < n->d->config.self;

	if (n->self || !node_is_known(n) || (n->peer ? heard : !heard || !waits)) {
		if (n->link.one_protocol_ms < 0)
			node_set_problem(n, "%s", "");
		n->link.one_protocol_ms = 0;
		return;
	}
	if (n->link.one_protocol_ms < 0)
		return;
	if (!n->link.one_protocol_ms)
		n->link.one_protocol_ms = clock_ms();
	if (clock_ms() - n->link.one_protocol_ms < HALF_MS || (n->link_problem[0] && !n->peer))
		return;
	n->link.one_protocol_ms = -1;
	if (n->peer)
		node_set_problem(n, "UDP port %u does not answer: open it in the firewalls of both",
				 n->port);
	else
		node_set_problem(n,
				 "it does not reach TCP port %u of this node: open it in the "
				 "firewall here",
				 n->d->config.conf.port);
	log_warn("%s (%s): %s", node_title(n->d, n->number), inet_ntoa(n->addr), n->link_problem);
}

static void open_or_drop_link(struct node *n)
{
	bool wanted = link_is_wanted(n);
	bool ours = n->number > n->d->config.self || !n->d->full_mesh;

	if (wanted && ours && !n->dial && !n->peer) {
		(void)dial_new(&n->dial, n);
	} else if (!wanted && n->dial && !n->peer) {
		n->dial = dial_free(n->dial);
	} else if (!wanted && n->peer && may_be_alive(n)) {
		log_debug("The link to %s is not needed now", node_title(n->d, n->number));
		n->dial = dial_free(n->dial);
		peer_drop(n->peer, "it was not needed for a minute");
		node_set_problem(n, "%s", "");
	}
}

void links_tick(struct mosixd *d)
{
	struct node *n, *tmp;

	update_mesh(d);
	if (!d->full_mesh)
		mark_shared(d);
	for (n = nodes_first(d); n; n = tmp) {
		tmp = n->hh.next;
		open_or_drop_link(n);
		expire_waits(n);
		detect_firewall(n);
	}
}
