/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the table of where jobs run. The daemon supplies the routes of this node's own jobs; for
 * other homes' jobs the table holds their relays' hints. Unused hints expire, and so do the routes
 * of jobs that have ended and no longer send.
 */
#include "relay/relay.h"

#define SWEEP_SECONDS 10.0

static uint64_t route_key(uint32_t home, uint32_t address)
{
	return (uint64_t)home << 32 | address;
}

static bool is_own(const struct relay *r, const struct route *to)
{
	return to->key >> 32 == r->self;
}

struct route *route_find(const struct relay *r, uint32_t home, uint32_t address)
{
	const uint64_t key = route_key(home, address);
	struct route *to;

	HASH_FIND(hh, r->routes, &key, sizeof(key), to);
	return to;
}

struct route *route_get(struct relay *r, uint32_t home, uint32_t address)
{
	struct route *to = route_find(r, home, address);

	if (to || !(to = calloc(1, sizeof(*to))))
		return to;
	to->key = route_key(home, address);
	to->used = ev_now(r->loop);
	HASH_ADD(hh, r->routes, key, sizeof(to->key), to);
	ev_timer_start(r->loop, &r->routes_timer);
	return to;
}

static void end_route(struct relay *r, struct route *to)
{
	if (!to->ended)
		to->used = ev_now(r->loop);
	to->ended = true;
}

void route_update(struct relay *r, const Mosix__RelayRoute *m)
{
	struct route *to = route_get(r, r->self, m->address);

	if (!to)
		return;
	if (!m->node) {
		end_route(r, to);
		return;
	}
	to->node = m->node;
	to->uid = m->uid;
	to->replica = m->replica;
	to->ended = false;
}

void routes_replace(struct relay *r, const Mosix__RelayConfig *m)
{
	for (struct route *to = r->routes; to; to = to->hh.next)
		if (is_own(r, to))
			end_route(r, to);
	for (size_t i = 0; i < m->n_routes; i++)
		route_update(r, m->routes[i]);
}

static bool is_needed(const struct relay *r, const struct route *to)
{
	if (to->local || (is_own(r, to) && to->node && !to->ended))
		return true;
	return to->node && ev_now(r->loop) - to->used < CLOSING_SECONDS;
}

static void sweep_routes(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct relay *r = t->data;
	struct route *to, *next;

	HASH_ITER (hh, r->routes, to, next) {
		if (is_needed(r, to))
			continue;
		HASH_DEL(r->routes, to);
		free(to);
	}
	if (!r->routes)
		ev_timer_stop(loop, t);
	relay_exit_if_idle(r);
}

void routes_init(struct relay *r)
{
	ev_timer_init(&r->routes_timer, sweep_routes, SWEEP_SECONDS, SWEEP_SECONDS);
	r->routes_timer.data = r;
}
