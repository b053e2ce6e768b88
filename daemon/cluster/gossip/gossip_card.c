/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Exchanges cards, which map a node number to a machine's identity, address and name. A node sends
 * its own card to each node that it meets, and other nodes' cards on request; the map overrides
 * cards. This file also spreads the nodes' versions, resolves duplicate numbers and assigns numbers
 * to joining machines.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/pack.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/former_nodes.h"
#include "daemon/cluster/gossip/gossip_io_priv.h"
#include "daemon/cluster/identity.h"
#include "daemon/cluster/nodes.h"

#define ASK_PAUSE_MS 1000

/* ------------------------------------------------------------------ sending */

static bool has_jobs(struct mosixd *d)
{
	struct job_counts counts = {0};

	PUBLISH(d, count_jobs, d, &counts);
	return counts.home_jobs || counts.copies;
}

static void send_card_of(struct gossip_io *io, uint32_t to, const struct node *n)
{
	uint8_t body[CARD_MAX];
	struct card c = {.number = n->number,
			 .identity = n->self ? io->identity : n->identity,
			 .addr = n->addr,
			 .port = n->port,
			 .has_jobs = n->self ? has_jobs(io->d) : n->has_jobs};
	size_t len;

	(void)gossip_io_state(n, &c.incarnation);
	snprintf(c.name, sizeof(c.name), "%s", n->given_name);
	if (n->self)
		snprintf(c.version, sizeof(c.version), "%s", node_version(n));
	len = card_pack(&c, body);
	gossip_net_send(io, to, body, len);
}

void card_send(struct gossip_io *io, uint32_t to)
{
	const struct node *self = nodes_find(io->d, io->d->config.self);

	if (self && FAIL_POINT("gossip/greeting-card") == 0)
		send_card_of(io, to, self);
}

/*
 * Requests the card of node @about, whose address is unknown. Asks @whom, which mentioned the node,
 * or else a random live node.
 */
void card_request(struct gossip_io *io, uint32_t about, uint32_t whom)
{
	struct node *n = nodes_get(io->d, about), *other = whom ? nodes_find(io->d, whom) : NULL;
	uint8_t body[SESSION_BODY_MIN] = {CARD_ASK};
	int64_t now = clock_ms();

	if (!n || n->self || n->removed_from_map || now - n->card_requested_ms < ASK_PAUSE_MS)
		return;
	n->card_requested_ms = now;
	if (!other || other->self || !node_is_known(other))
		other = nodes_random_alive(io->d);
	if (!other)
		return;
	le_put(body + 1, about, 2);
	gossip_net_send(io, other->number, body, sizeof(body));
}

/* ------------------------------------------------------------------ versions */

/*
 * An upgrade restarts a node, which raises its incarnation. The other nodes then ask random nodes
 * for its version, which so spreads as gossip does. If all asked the node itself, a large cluster
 * would flood it.
 */
static bool is_version_stale(const struct node *n)
{
	uint32_t incarnation;

	(void)gossip_io_state(n, &incarnation);
	return !n->self && !n->peer && gossip_io_is_alive(n) &&
	       n->version_incarnation < incarnation;
}

void card_request_versions(struct gossip_io *io)
{
	uint8_t body[1 + 2 * VERSIONS_MAX] = {VERSIONS_ASK};
	const struct node *other;
	size_t stale = 0;

	for (const struct node *n = nodes_first(io->d); n; n = n->hh.next) {
		size_t slot;

		if (!is_version_stale(n))
			continue;
		/* Take a random sample, so that nodes whose version nobody knows block no others.
		 */
		slot = stale < VERSIONS_MAX ? stale : (size_t)random() % (stale + 1);
		if (slot < VERSIONS_MAX)
			le_put(body + 1 + 2 * slot, n->number, 2);
		stale++;
	}
	other = stale ? nodes_random_alive(io->d) : NULL;
	if (!other)
		return;
	gossip_net_send(io, other->number, body, 1 + 2 * MIN(stale, VERSIONS_MAX));
	/* A node tells its own version only on its card. */
	if (is_version_stale(other))
		card_request(io, other->number, other->number);
}

static void on_versions_request(struct gossip_io *io, const struct session_opened *o)
{
	struct node_version list[VERSIONS_MAX];
	uint8_t body[VERSIONS_SIZE_MAX];
	size_t count = 0, len;

	for (size_t at = 1; at + 2 <= o->len && count < VERSIONS_MAX; at += 2) {
		const struct node *n = nodes_find(io->d, le_get16(o->body + at));

		if (!n || !n->version[0])
			continue;
		list[count] = (struct node_version){.number = n->number,
						    .incarnation = n->version_incarnation};
		memcpy(list[count++].text, n->version, sizeof(n->version));
	}
	if (!count)
		return;
	len = versions_pack(list, count, body);
	gossip_net_send(io, o->from, body, len);
}

static void on_versions(struct gossip_io *io, const struct session_opened *o)
{
	struct node_version list[VERSIONS_MAX];
	const size_t count = versions_unpack(o->body, o->len, list);

	for (size_t i = 0; i < count; i++) {
		struct node *n = nodes_find(io->d, list[i].number);
		uint32_t incarnation;

		if (!n || !is_version_stale(n))
			continue;
		(void)gossip_io_state(n, &incarnation);
		if (list[i].incarnation != incarnation)
			continue;
		node_take_version(n, list[i].text);
		n->version_incarnation = incarnation;
	}
}

/* ------------------------------------------------------------------ duplicate numbers */

/*
 * Returns true if the known machine @n keeps its number against the machine of card @c. The
 * criteria are, in order: the map, having jobs, the earlier start, the lower identity. Every node
 * that sees both machines reaches the same result.
 */
static bool has_precedence(const struct node *n, const struct card *c)
{
	uint32_t incarnation;

	(void)gossip_io_state(n, &incarnation);
	if (n->in_map)
		return n->addr.s_addr != c->addr.s_addr;
	if (n->has_jobs != c->has_jobs)
		return n->has_jobs;
	if (incarnation != c->incarnation)
		return incarnation < c->incarnation;
	return n->identity < c->identity;
}

static void send_conflict(struct gossip_io *io, const struct card *loser)
{
	const struct sockaddr_in sin = {
		.sin_family = AF_INET, .sin_addr = loser->addr, .sin_port = htons(loser->port)};
	uint8_t body[CLAIM_SIZE];

	claim_pack(body, CARD_CONFLICT, loser->number, loser->identity);
	gossip_net_send_addr(io, loser->number, &sin, body, sizeof(body));
}

static bool is_in_conflict(struct gossip_io *io, const struct node *n, const struct card *c)
{
	return n->identity && n->identity != c->identity && n->addr.s_addr != c->addr.s_addr &&
	       gossip_io_is_alive(n) && io->d->gossip;
}

static void on_conflict(struct gossip_io *io, uint32_t number, uint64_t identity)
{
	if (number != io->d->config.self || identity != io->identity)
		return;
	if (io->d->config.number_fixed || has_jobs(io->d)) {
		log_err("Another machine has number %u as well: give one of them another [node] "
			"number and restart its mosixd",
			io->d->config.self);
		return;
	}
	log_warn("Another machine has number %u: restarting with a new number", io->d->config.self);
	(void)identity_save(io->identity, 0, NULL);
	ev_break(io->d->loop, EVBREAK_ALL);
	io->d->must_restart = true;
}

/* ------------------------------------------------------------------ receiving */

static void on_card(struct gossip_io *io, uint32_t from, const struct card *c)
{
	struct node *n = nodes_get(io->d, c->number);
	struct in_addr addr = c->addr;

	/* Ignore other nodes' cards about a former node: they may not have the new map yet. */
	if (!n || n->self || (n->removed_from_map && from != c->number))
		return;
	if (is_in_conflict(io, n, c)) {
		struct card known = {.number = n->number,
				     .identity = n->identity,
				     .addr = n->addr,
				     .port = n->port};
		bool stays = has_precedence(n, c);

		send_conflict(io, stays ? c : &known);
		node_set_problem(n, "two machines have its number: %s and another",
				 inet_ntoa(n->addr));
		if (stays)
			return;
	}
	/* A second-hand card must not override what is already known. */
	if (from != c->number && n->identity && node_is_known(n))
		return;
	if (from == c->number) {
		node_take_version(n, c->version);
		n->version_incarnation = c->incarnation;
	}
	n->identity = c->identity;
	n->has_jobs = c->has_jobs;
	if (!addr.s_addr)
		addr = n->addr;
	if (addr.s_addr)
		node_set_found(n, addr, c->port, c->name);
}

static void on_card_request(struct gossip_io *io, uint32_t from, uint32_t number)
{
	const struct node *n = nodes_find(io->d, number);

	if (n && node_is_known(n))
		send_card_of(io, from, n);
}

void card_refuse(struct mosixd *d, uint32_t number, struct in_addr addr, const char *text)
{
	const struct node *n = nodes_find(d, number);
	const struct sockaddr_in sin = {.sin_family = AF_INET,
					.sin_addr = addr,
					.sin_port = htons(n ? n->port : d->config.conf.port)};
	uint8_t body[REFUSAL_MAX] = {0};

	if (d->gossip)
		gossip_net_send_addr(d->gossip, number, &sin, body, refusal_pack(body, text));
}

static void on_refusal(struct gossip_io *io, const struct session_opened *o)
{
	struct node *n = nodes_find(io->d, o->from);
	char text[REFUSAL_MAX];

	if (n && !n->self && !n->peer && refusal_unpack(o->body, o->len, text))
		node_set_problem(n, "it refuses this node: %s", text);
}

bool card_receive(struct gossip_io *io, const struct session_opened *o)
{
	uint64_t identity;
	uint32_t number;
	struct card c;

	switch (o->body[0]) {
	case CARD:
		if (card_unpack(o->body, o->len, &c))
			on_card(io, o->from, &c);
		return true;
	case CARD_ASK:
		on_card_request(io, o->from, le_get16(o->body + 1));
		return true;
	case CARD_CONFLICT:
		if (claim_unpack(o->body, o->len, CARD_CONFLICT, &number, &identity))
			on_conflict(io, number, identity);
		return true;
	case CARD_REFUSAL:
		on_refusal(io, o);
		return true;
	case VERSIONS_ASK:
		on_versions_request(io, o);
		return true;
	case VERSIONS:
		on_versions(io, o);
		return true;
	default:
		return false;
	}
}

/* ------------------------------------------------------------------ assigning numbers */

static bool is_number_free(struct mosixd *d, uint32_t number, uint64_t identity)
{
	const struct node *n = nodes_find(d, number);

	return number && (!n || (!n->in_map && !n->self && n->identity == identity));
}

/*
 * Returns the number that the machine had before, or 0. A machine that loses its state at each boot
 * (@forgetful) is recognised by its address. Other machines are not, because they may have
 * inherited the address of an absent node.
 */
static uint32_t earlier_number(struct mosixd *d, uint64_t identity, struct in_addr addr,
			       bool forgetful)
{
	uint32_t by_address = 0;

	for (const struct node *n = nodes_first(d); n; n = n->hh.next) {
		if (n->in_map || n->removed_from_map || n->self)
			continue;
		if (identity && n->identity == identity)
			return n->number;
		if (forgetful && n->addr_from_gossip && n->addr.s_addr == addr.s_addr)
			by_address = n->number;
	}
	return by_address;
}

static uint32_t choose_number(struct mosixd *d, uint32_t wanted, uint64_t identity,
			      struct in_addr addr, bool forgetful)
{
	uint32_t earlier = earlier_number(d, identity, addr, forgetful);

	if (earlier)
		return earlier;
	for (int i = 0; i < 1000; i++) {
		uint16_t random;

		if (is_number_free(d, wanted, identity))
			return wanted;
		if (key_random((uint8_t *)&random, sizeof(random)) < 0)
			return 0;
		wanted = random;
	}
	return 0;
}

void card_answer_join(struct gossip_io *io, const struct session_opened *o,
		      const struct sockaddr_in *from)
{
	uint8_t body[JOIN_ASK_SIZE] = {0}, out[SESSION_DATAGRAM_MAX];
	uint32_t wanted;
	uint64_t identity;
	int len;

	if (!claim_unpack(o->body, o->len, JOIN_ASK, &wanted, &identity) ||
	    o->len < JOIN_ASK_SIZE || o->from != 0 || !o->hello)
		return;
	claim_pack(body, JOIN_ANSWER,
		   choose_number(io->d, wanted, identity, from->sin_addr, o->body[CLAIM_SIZE]),
		   o->session);
	le_put(body + CLAIM_SIZE, o->counter, 4);
	len = sessions_seal(io->sessions, 0, body, sizeof(body), out, NULL);
	if (len > 0)
		(void)sendto(io->io.fd, out, (size_t)len, MSG_DONTWAIT,
			     (const struct sockaddr *)from, sizeof(*from));
}
