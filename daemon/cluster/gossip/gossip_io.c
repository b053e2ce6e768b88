/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the gossip protocol from the event loop, and applies its news about nodes to the node table
 * and the links (gossip_io.h). Also pings the seeds, so that a node that is alone finds the cluster
 * again, and answers the other parts' queries about members.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/array.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/dead_nodes.h"
#include "daemon/cluster/former_nodes.h"
#include "daemon/cluster/gossip/gossip_io_priv.h"
#include "daemon/cluster/identity.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"

#define STEP_SECONDS (GOSSIP_STEP_MS / 1000.0)
#define SEEDS_ALONE 4   /* ticks between pings to the seeds while this node is alone */
#define SEEDS_OTHER 120 /* the same otherwise, so that a split cluster reunites */
#define INCARNATION_FILE CONF_RUN "/incarnation"

/* ------------------------------------------------------------------ output of gossip */

static void on_send(void *arg, uint32_t to, const struct gossip_datagram *dg)
{
	struct gossip_io *io = arg;
	uint8_t body[SESSION_BODY_MAX];
	size_t len = gossip_pack(dg, body, sizeof(body));

	if (len)
		gossip_net_send(io, to, body, len);
}

/* Queues the news until gossip has returned, because handling it may call into gossip again. */
static void on_news(void *arg, const struct gossip_news *news)
{
	struct gossip_io *io = arg;

	(void)ARRAY_APPEND(io->news, io->news_size, io->news_count, *news);
}

static const struct gossip_ops io_ops = {.send = on_send, .news = on_news};

static bool is_up(enum gossip_state s)
{
	return s == GOSSIP_ALIVE || s == GOSSIP_SUSPECT;
}

static void handle_news(struct gossip_io *io, const struct gossip_news *news)
{
	struct node *n = nodes_get(io->d, news->node);

	if (!n || n->self)
		return;
	if (!node_is_known(n))
		card_request(io, n->number, news->from);
	log_debug("Node %u: %s -> %s", n->number, gossip_state_name(news->was),
		  gossip_state_name(news->is));
	if (!is_up(news->was) || !is_up(news->is))
		log_info("%s is %s", node_title(io->d, n->number), gossip_state_name(news->is));
	if (is_up(news->is) && !is_up(news->was)) {
		if (!n->peer)
			node_set_problem(n, "%s", "");
		links_tick(io->d);
	}
	if (news->is == GOSSIP_DEAD && !n->link_problem[0])
		node_set_problem(n, "it does not answer");
	if (news->is == GOSSIP_DEAD || news->is == GOSSIP_LEFT)
		links_tick(io->d);
}

static void handle_all_news(struct gossip_io *io)
{
	/* Handling one item may append more and move the array. */
	for (size_t i = 0; i < io->news_count; i++) {
		struct gossip_news news = io->news[i];

		handle_news(io, &news);
	}
	io->news_count = 0;
}

/* ------------------------------------------------------------------ input to gossip */

static void ping_seeds(struct gossip_io *io)
{
	const struct conf *c = &io->d->config.conf;
	const struct gossip_datagram ping = {.kind = GOSSIP_PING,
					     .from = io->d->config.self,
					     .incarnation = gossip_incarnation(io->g)};
	bool alone = gossip_alive(io->g) == 1;
	uint8_t body[GOSSIP_WIRE_HEAD];
	size_t len;

	if (io->ticks++ % (alone ? SEEDS_ALONE : SEEDS_OTHER))
		return;
	len = gossip_pack(&ping, body, sizeof(body));
	for (uint32_t i = 0; i < c->seed_count; i++) {
		struct sockaddr_in sin = {.sin_family = AF_INET,
					  .sin_addr = c->seeds[i].addr,
					  .sin_port = htons(c->seeds[i].port)};

		const struct node *n = nodes_find_addr(io->d, sin.sin_addr);

		/* A dead seed may have come back and be alone, if its own seeds are gone. */
		if (alone || !n || gossip_io_state(n, NULL) != GOSSIP_ALIVE)
			gossip_net_send_addr(io, 0, &sin, body, len);
	}
}

static bool has_link(struct mosixd *d)
{
	for (const struct node *n = nodes_first(d); n; n = n->hh.next)
		if (n->peer && !n->self)
			return true;
	return false;
}

static void gossip_io_on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct gossip_io *io = w->data;
	struct node_facts own;

	advertised_load_facts(io->d, 0, &own);
	gossip_set_facts(io->g, &own);
	gossip_tick(io->g, clock_ms());
	if (io->ticks % SEEDS_ALONE == 0)
		gossip_check_address(io, has_link(io->d));
	ping_seeds(io);
	handle_all_news(io);
	card_request_versions(io);
	links_tick(io->d);
	dead_nodes_tick(io->d);
}

void gossip_io_receive(struct gossip_io *io, const struct session_opened *o)
{
	static struct gossip_unpacked u;
	size_t len = o->len;

	if (card_receive(io, o))
		return;
	if (gossip_unpack(o->body, len, &u) < 0)
		return;
	u.dg.from = o->from;
	former_nodes_filter(io->d, &u);
	gossip_receive(io->g, clock_ms(), &u.dg);
	handle_all_news(io);
}

void gossip_io_add_node(struct gossip_io *io, uint32_t number, const struct sockaddr_in *addr)
{
	struct node *n = nodes_get(io->d, number);

	if (!n)
		return;
	if (!node_is_known(n))
		node_set_found(n, addr->sin_addr, ntohs(addr->sin_port), NULL);
	(void)gossip_add(io->g, number, false, n->in_map);
}

void gossip_io_sync(struct mosixd *d)
{
	struct gossip_io *io = d->gossip;

	if (!io)
		return;
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		if (n->in_map && !n->self)
			(void)gossip_add(io->g, n->number, false, true);
}

int gossip_io_rekey(struct mosixd *d, const uint8_t key[KEY_SIZE])
{
	struct gossip_io *io = d->gossip;
	struct sessions *s;
	int r;

	r = sessions_new(&s, key, d->config.self);
	if (r < 0)
		return r;
	sessions_free(io->sessions);
	io->sessions = s;
	/* The saved datagrams carry counters of the old session. */
	memset(io->sent, 0, sizeof(io->sent));
	return 0;
}

void gossip_io_forget(struct node *n)
{
	if (n->d->gossip)
		gossip_remove(n->d->gossip->g, n->number);
}

/* ------------------------------------------------------------------ start and stop */

/*
 * Other nodes notice a restart by the higher incarnation. The time serves as one, unless the last
 * daemon has used this second already. If the clock was set back over a reboot, gossip learns the
 * old incarnation from other nodes and raises it.
 */
static uint32_t first_incarnation(void)
{
	const uint32_t now = (uint32_t)time(NULL);
	uint64_t last;

	if (file_read_number(AT_FDCWD, INCARNATION_FILE, 10, &last) < 0 || last >= UINT32_MAX - 1)
		return now;
	return last < now ? now : (uint32_t)last + 1;
}

static void save_incarnation(const struct gossip *g)
{
	char text[16];
	const int len = snprintf(text, sizeof(text), "%u\n", gossip_incarnation(g));

	(void)file_replace_at(AT_FDCWD, INCARNATION_FILE, text, (size_t)len, 0600);
}

static int gossip_io_start(struct mosixd *d, struct gossip_io *io, struct err *e)
{
	struct gossip_config c;
	uint64_t seed;
	int r;

	r = identity_load(&io->identity, NULL, e);
	if (r < 0)
		return r;
	r = sessions_new(&io->sessions, d->config.gossip_key, d->config.self);
	if (r == 0)
		r = key_random((uint8_t *)&seed, sizeof(seed));
	if (r < 0)
		return err_sys(e, r, "Cannot set up encryption for gossip");
	gossip_config_init(&c, d->config.self, first_incarnation());
	io->g = gossip_new(&c, seed, clock_ms(), &io_ops, io);
	if (!io->g)
		return err_sys(e, -ENOMEM, "Cannot start gossip");
	save_incarnation(io->g);
	return gossip_net_open(d, e);
}

int gossip_io_new(struct mosixd *d, struct err *e)
{
	struct gossip_io *io = calloc(1, sizeof(*io));
	int r;

	if (!io)
		return err_sys(e, -ENOMEM, "Cannot start gossip");
	io->d = d;
	d->gossip = io;
	r = gossip_io_start(d, io, e);
	if (r < 0)
		return r;
	gossip_io_sync(d);
	timer_start(d->loop, &io->tick, gossip_io_on_tick, io, 0.0, STEP_SECONDS);
	return 0;
}

void gossip_io_free(struct mosixd *d)
{
	struct gossip_io *io = d->gossip;

	if (!io)
		return;
	ev_timer_stop(d->loop, &io->tick);
	gossip_net_close(io);
	sessions_free(io->sessions);
	if (io->g)
		save_incarnation(io->g);
	gossip_free(io->g);
	free(io->news);
	free(io);
	d->gossip = NULL;
}

void gossip_io_leave(struct mosixd *d)
{
	log_info("This node leaves the cluster");
	gossip_leave(d->gossip->g, clock_ms());
}

/* ------------------------------------------------------------------ queries */

enum gossip_state gossip_io_state(const struct node *n, uint32_t *ret_incarnation)
{
	if (ret_incarnation)
		*ret_incarnation = 0;
	if (!n->d->gossip)
		return n->self ? GOSSIP_ALIVE : GOSSIP_UNKNOWN;
	return gossip_state(n->d->gossip->g, n->number, ret_incarnation);
}

bool gossip_io_is_alive(const struct node *n)
{
	return is_up(gossip_io_state(n, NULL));
}

bool gossip_io_facts(const struct node *n, struct node_facts *ret)
{
	if (n->self) {
		advertised_load_facts(n->d, 0, ret);
		return true;
	}
	return n->d->gossip && gossip_facts_of(n->d->gossip->g, clock_ms(), n->number, ret);
}

uint32_t gossip_io_alive(struct mosixd *d)
{
	return d->gossip ? gossip_alive(d->gossip->g) : 1;
}

uint32_t gossip_io_health(struct mosixd *d)
{
	return d->gossip ? gossip_health(d->gossip->g) : 0;
}
