/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Builds the view of this node's room, and carries out its decisions; see granting.h. Grants live
 * only in memory. A job whose grant a restart or a broken link has voided must find room anew.
 */
#include "daemon/queue/granting.h"

#include <errno.h>
#include <sys/param.h>

#include "common/array.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/admission.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/need.h"
#include "daemon/memory/budget.h"
#include "daemon/memory/park_request.h"
#include "daemon/queue/variables.h"
#include "job/gpus/discovery.h"
#include "policy/queue/room.h"

#define JOB_CANNOT_MOVE \
	(JOB_LOCKED | JOB_MOVING | JOB_UNMOVABLE | JOB_STAYS | JOB_LISTENS | JOB_PULLED)

static_assert(WISHES_MAX <= 64, "each wish has a bit");

struct wishing_home {
	uint32_t number;
	bool needs_report;
	struct wish wishes[WISHES_MAX];
	size_t wish_count;
	uint64_t refused; /* bit n: this node does not admit the user of wish n */
	UT_hash_handle hh;
};

static struct room *room;
static struct wishing_home *homes;
static struct ev_timer decide;

/* ------------------------------------------------------------------ the view */

static struct holder describe_holder(const struct copy *c, bool moves_are_off)
{
	struct holder h = {.job = c->key.job, .need = c->need, .can_park = copy_may_be_parked(c)};
	struct job_facts f;

	balancer_job_facts(c, &f);
	if (h.need.limit_s)
		h.need.limit_s -= MIN(f.age_ms / 1000, h.need.limit_s - 1);
	h.demand = f.demand;
	h.memory_mib = f.memory;
	h.here_ms = f.here_ms;
	h.can_move = !moves_are_off && !(f.flags & JOB_CANNOT_MOVE);
	h.is_leaving = copy_is_being_parked(c) || c->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
		       c->state == MOSIX__GUEST_STATE__GUEST_DUMPED ||
		       (c->state == MOSIX__GUEST_STATE__GUEST_RUNNING && f.flags & JOB_MOVING);
	return h;
}

/* The view is valid until the next call here or to the balancer. */
static int make_view(struct mosixd *d, struct room_view *ret)
{
	static struct holder *holders;
	static size_t holders_max;
	static struct cards cards;
	const struct memory_budget budget = memory_budget(d);
	const uint32_t guests_max = d->admin.block ? 0 : d->config.conf.guests_max;
	const uint32_t guests = copies_count_foreign(d);
	struct balance_view cluster;
	size_t count = 0;

	if (balancer_view_short(d, &cluster) < 0 ||
	    ARRAY_RESERVE(holders, holders_max, (size_t)copies_count(d) + 1) < 0)
		return -ENOMEM;
	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (copy_holds_room(c))
			holders[count++] = describe_holder(c, cluster.off);
	cards_from_wire(d->own_info, &cards);
	*ret = (struct room_view){.now_ms = cluster.now_ms,
				  .self = cluster.self,
				  .nodes = cluster.nodes,
				  .node_count = cluster.node_count,
				  .owner_tasks = balancer_owner_tasks(d),
				  .guest_places = guests_max - MIN(guests, guests_max),
				  .memory_mib = budget.total_mib,
				  .free_memory_mib = budget.free_mib,
				  .holders = holders,
				  .holder_count = count,
				  .cards = &cards,
				  .held_cards = copies_held_cards(d)};
	return 0;
}

/* ------------------------------------------------------------------ decisions */

static void send_grant(struct mosixd *d, uint32_t home, const struct grant *g)
{
	Mosix__RoomOffer m = MOSIX__ROOM_OFFER__INIT;
	Mosix__Grant grant = MOSIX__GRANT__INIT;
	Mosix__Need need = need_to_wire(&g->need);
	struct wishing_home *h;

	HASH_FIND(hh, homes, &home, sizeof(home), h);
	if (h)
		h->needs_report = true;
	grant.has_serial = grant.has_job = true;
	grant.serial = g->serial;
	grant.job = g->job;
	grant.need = &need;
	m.grant = &grant;
	if (node_send(d, home, MOSIX__MSG_TYPE__MSG_ROOM_OFFER, &m.base) < 0)
		room_forget_home(room, home);
	else
		d->counters.grants++;
}

static void send_report(struct mosixd *d, uint32_t home, const struct room_report *r)
{
	Mosix__RoomReport report = MOSIX__ROOM_REPORT__INIT;
	Mosix__RoomOffer m = MOSIX__ROOM_OFFER__INIT;

	report.has_cpus = report.has_free_cpus = report.has_memory_mib = true;
	report.has_free_memory_mib = report.has_next_job = report.has_next_uid = true;
	report.has_fixed_cpus = report.has_fixed_mib = true;
	report.cpus = r->cpus;
	report.free_cpus = r->free_cpus;
	report.memory_mib = r->memory_mib;
	report.free_memory_mib = r->free_memory_mib;
	report.next_job = r->next_job;
	report.next_uid = r->next_uid;
	report.fixed_cpus = r->fixed_cpus;
	report.fixed_mib = r->fixed_mib;
	report.has_free_cards = r->free_cards != 0;
	report.free_cards = r->free_cards;
	report.has_can_park = report.can_park = r->can_park;
	m.report = &report;
	(void)node_send(d, home, MOSIX__MSG_TYPE__MSG_ROOM_OFFER, &m.base);
}

static void displace(struct mosixd *d, const struct room_action *a)
{
	struct copy *c = copies_first(d);

	while (c && (c->key.job != a->holder || !copy_holds_room(c)))
		c = c->hh.next;
	if (c && a->kind == ROOM_PARK)
		(void)park_request(c, a->grant.job);
	else if (c)
		(void)balancer_make_room(c, a->node);
}

static void on_decide(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	struct room_report report;
	struct room_action a;
	struct room_view v;

	if (make_view(d, &v) < 0)
		return;
	while (room_decide(room, &v, &a)) {
		if (a.kind == ROOM_GRANT) {
			send_grant(d, a.node, &a.grant);
			continue;
		}
		displace(d, &a);
		if (make_view(d, &v) < 0)
			return;
	}
	report = room_report(room, &v);
	for (struct wishing_home *h = homes; h; h = h->hh.next) {
		if (h->needs_report)
			send_report(d, h->number, &report);
		h->needs_report = false;
	}
}

static void decide_soon(struct mosixd *d)
{
	if (room && (homes || !room_is_idle(room)))
		timer_soon(d->loop, &decide);
}

/* ------------------------------------------------------------------ events */

/* Returns NULL without wishes, or if memory is short. */
static struct wishing_home *note_home(uint32_t number, bool has_wishes)
{
	struct wishing_home *h;

	HASH_FIND(hh, homes, &number, sizeof(number), h);
	if (h && !has_wishes) {
		HASH_DEL(homes, h);
		free(h);
		return NULL;
	}
	if (h || !has_wishes)
		return h;
	h = calloc(1, sizeof(*h));
	if (h) {
		h->number = number;
		h->needs_report = true;
		HASH_ADD(hh, homes, number, sizeof(h->number), h);
	}
	return h;
}

static bool awaits_admission(struct mosixd *d, uint32_t home, const Mosix__RoomRequest *m)
{
	bool awaits = false;

	for (size_t i = 0; i < m->n_wishes; i++)
		awaits |= copies_await_admission(d, home, need_from_wire(m->wishes[i]->need).uid);
	return awaits;
}

static uint64_t find_refused(struct mosixd *d, const struct wishing_home *h)
{
	uint64_t refused = 0;
	struct err e;

	for (size_t i = 0; h->number != d->config.self && i < h->wish_count; i++) {
		if (admission_check(d, h->wishes[i].need.uid, false, &e) == 0)
			continue;
		if (!h->refused && !refused)
			log_info("Job %s cannot start here: %s", jobid_str(h->wishes[i].job).s,
				 e.text);
		refused |= UINT64_C(1) << i;
	}
	return refused;
}

/* Leaves out the users whose starts this node would refuse, because those cost a job its tries. */
static int pass_wishes(struct wishing_home *h, uint64_t refused)
{
	struct wish wishes[WISHES_MAX];
	size_t count = 0;

	h->refused = refused;
	for (size_t i = 0; i < h->wish_count; i++)
		if (!(refused >> i & 1))
			wishes[count++] = h->wishes[i];
	return room_set_wishes(room, clock_ms(), h->number, count ? wishes : NULL, count);
}

static int take_wishes(struct mosixd *d, uint32_t home, const Mosix__RoomRequest *m)
{
	struct wishing_home *h = note_home(home, m->n_wishes > 0);

	if (!h)
		return m->n_wishes ? -ENOMEM : room_set_wishes(room, clock_ms(), home, NULL, 0);
	h->wish_count = m->n_wishes;
	for (size_t i = 0; i < m->n_wishes; i++) {
		const Mosix__Wish *w = m->wishes[i];

		h->wishes[i] = (struct wish){.job = w->job,
					     .need = need_from_wire(w->need),
					     .count = w->count,
					     .waited_ms = w->waited_ms,
					     .use = w->use,
					     .reserves = w->reserves,
					     .resumes = w->resumes};
	}
	return pass_wishes(h, find_refused(d, h));
}

int granting_on_request(struct mosixd *d, uint32_t from, const Mosix__RoomRequest *m)
{
	int r;

	if (m->n_wishes > WISHES_MAX)
		return -EPROTO;
	if (awaits_admission(d, from, m))
		return CONN_FRAME_LATER;
	for (size_t i = 0; i < m->n_declined; i++)
		room_release(room, from, m->declined[i]);
	r = m->keeps_wishes ? 0 : take_wishes(d, from, m);
	decide_soon(d);
	return r;
}

static bool has_nvidia(const Mosix__NodeInfo *info, uint64_t cards)
{
	for (size_t i = 0; i < info->n_gpus; i++)
		if (cards >> info->gpus[i]->slot & 1)
			return gpu_is_nvidia(info->gpus[i]->device);
	return false;
}

int granting_take_room(struct mosixd *d, uint32_t home, Mosix__JobSpec *spec, uint64_t grant,
		       struct err *e)
{
	const struct need need = need_of_spec(spec);
	struct room_view v;
	bool has_room;

	spec->has_cards = need.gpus && make_view(d, &v) == 0;
	spec->cards = spec->has_cards ? room_cards(room, &v, home, grant, &need) : 0;
	has_room = room_release(room, home, grant) ||
		   (make_view(d, &v) == 0 && room_admits(room, &v, &need));
	if (!has_room || (need.gpus && !spec->cards))
		return err_because(e, -EAGAIN, CAUSE_NO_ROOM, "%s has no room for the job now",
				   node_title(d, d->config.self));
	if (spec->cards && variables_set_gpus(spec, has_nvidia(d->own_info, spec->cards)) < 0)
		return err_sys(e, -ENOMEM, "cannot tell the job its GPUs");
	return 0;
}

void granting_count(struct mosixd *d, uint32_t *memory_mib)
{
	if (room)
		*memory_mib += room_granted_mib(room);
}

void granting_on_copy_gone(struct copy *c)
{
	decide_soon(c->d);
}

void granting_on_link_down(const struct node *n)
{
	if (!room)
		return;
	note_home(n->number, false);
	room_forget_home(room, n->number);
	decide_soon(n->d);
}

void granting_mark_links(struct mosixd *d)
{
	for (const struct wishing_home *h = homes; h; h = h->hh.next)
		links_mark(d, h->number);
}

void granting_tick(struct mosixd *d)
{
	for (struct wishing_home *h = homes; h; h = h->hh.next) {
		const uint64_t refused = h->refused ? find_refused(d, h) : 0;

		h->needs_report = true;
		/* Home repeats no wish. */
		if (refused != h->refused)
			(void)pass_wishes(h, refused);
	}
	decide_soon(d);
}

int granting_new(struct mosixd *d)
{
	timer_init(&decide, on_decide, d);
	/* No serial of an earlier daemon may pass for one of ours. */
	room = room_new((uint64_t)clock_read_nsec(CLOCK_REALTIME));
	return room ? 0 : -ENOMEM;
}
