/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Exchanges the messages of the line with the nodes; see asking.h. */
#include "daemon/queue/asking.h"

#include <errno.h>
#include <sys/param.h>

#include "common/array.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "daemon/home/jobs.h"

#define PAUSE_MS 2000
/* A user whose jobs fail to start would otherwise stay first, and keep the nodes paused. */
#define PAUSE_CPU_SECONDS 60.0

struct asked_node {
	uint32_t number;
	bool has_wishes;
	int64_t paused_until_ms;
	uint64_t *declined; /* serials that are yet to be sent */
	size_t declined_count, declined_max;
	UT_hash_handle hh;
};

static struct line *line;
static unsigned int jobs_in_line;
static struct asked_node *asked;
static granted_fn *on_granted;
static struct ev_timer flush;
static int64_t epoch_offset_ms; /* fixed, so that a job keeps its place if the clock is set */

static struct asked_node *find_asked(uint32_t number)
{
	struct asked_node *a;

	HASH_FIND(hh, asked, &number, sizeof(number), a);
	return a;
}

static void send_request(struct mosixd *d, struct asked_node *a, Mosix__RoomRequest *m)
{
	m->declined = a->declined;
	m->n_declined = a->declined_count;
	a->declined_count = 0;
	if (node_send(d, a->number, MOSIX__MSG_TYPE__MSG_ROOM_REQUEST, &m->base) < 0)
		line_forget_node(line, a->number);
}

static void send_wishes(struct mosixd *d, struct asked_node *a, const struct wish *wishes,
			size_t count)
{
	Mosix__RoomRequest m = MOSIX__ROOM_REQUEST__INIT;
	Mosix__Wish rows[WISHES_MAX], *list[WISHES_MAX];
	Mosix__Need needs[WISHES_MAX];

	for (size_t i = 0; i < count; i++) {
		Mosix__Wish *row = list[i] = &rows[i];

		needs[i] = need_to_wire(&wishes[i].need);
		mosix__wish__init(row);
		row->has_job = row->has_count = row->has_waited_ms = row->has_use = true;
		row->job = wishes[i].job;
		row->need = &needs[i];
		row->count = wishes[i].count;
		row->waited_ms = wishes[i].waited_ms;
		row->use = wishes[i].use;
		row->has_reserves = row->reserves = wishes[i].reserves;
		row->has_resumes = row->resumes = wishes[i].resumes;
	}
	m.wishes = list;
	m.n_wishes = count;
	a->has_wishes = count > 0;
	send_request(d, a, &m);
}

static void on_flush(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	Mosix__RoomRequest only_declined = MOSIX__ROOM_REQUEST__INIT;
	const int64_t now = clock_ms();
	struct wish wishes[WISHES_MAX];
	struct mosixd *d = w->data;
	uint32_t node;
	size_t count;

	while ((node = line_next_wishes(line, now, wishes, &count)))
		send_wishes(d, find_asked(node), wishes, count);
	only_declined.has_keeps_wishes = only_declined.keeps_wishes = true;
	for (struct asked_node *a = asked; a; a = a->hh.next)
		if (a->declined_count)
			send_request(d, a, &only_declined);
}

static void flush_soon(struct mosixd *d)
{
	timer_soon(d->loop, &flush);
}

static void update_node(struct node *n)
{
	struct asked_node *a = find_asked(n->number);
	struct node_facts facts;

	if (!balancer_node_facts(n, &facts)) {
		asking_on_link_down(n);
		return;
	}
	if (!a) {
		a = calloc(1, sizeof(*a));
		if (!a)
			return;
		a->number = n->number;
		HASH_ADD(hh, asked, number, sizeof(a->number), a);
	}
	if (!compatibility_can_start(n, CPU_NEED_AT_LEAST))
		facts.flags |= NODE_LESSER_CPU;
	if (clock_ms() < a->paused_until_ms || line_set_node(line, &facts) < 0)
		return;
	/* Without a link, the node may have other cards by now. */
	if (facts.flags & NODE_HAS_GPUS && node_is_linked(n) && node_info(n)) {
		struct cards cards;

		cards_from_wire(node_info(n), &cards);
		line_set_cards(line, n->number, &cards);
	}
}

static void update_nodes(struct mosixd *d)
{
	for (struct node *n = nodes_first(d); n; n = n->hh.next)
		update_node(n);
}

struct line_job *asking_add(struct mosixd *d, const struct line_request *rq)
{
	struct line_job *j = line_add(line, rq);

	if (j && jobs_in_line++ == 0)
		update_nodes(d);
	flush_soon(d);
	return j;
}

struct line_job *asking_remove(struct mosixd *d, struct line_job *j)
{
	if (j) {
		line_remove(line, j);
		jobs_in_line--;
		flush_soon(d);
	}
	return NULL;
}

struct line_place asking_explain(const struct line_job *j)
{
	return line_explain(line, j);
}

int64_t asking_time_ms(uint64_t epoch_ms)
{
	return MIN((int64_t)epoch_ms - epoch_offset_ms, clock_ms());
}

void asking_decline(struct mosixd *d, struct grant_ref *grant)
{
	struct asked_node *a = find_asked(grant->node);

	if (a && ARRAY_APPEND(a->declined, a->declined_max, a->declined_count, grant->serial) == 0)
		flush_soon(d);
	grant->node = 0;
}

void asking_pause(struct mosixd *d, uint32_t node, uint32_t uid)
{
	struct asked_node *a = find_asked(node);

	if (!a)
		return;
	a->paused_until_ms = clock_ms() + PAUSE_MS;
	line_note_use(line, clock_ms(), uid, PAUSE_CPU_SECONDS);
	line_forget_node(line, node);
	send_wishes(d, a, NULL, 0);
	flush_soon(d);
}

static void take_grant(struct mosixd *d, const struct asked_node *a, const Mosix__Grant *m)
{
	const struct grant g = {
		.serial = m->serial, .job = m->job, .need = need_from_wire(m->need)};
	const int64_t now = clock_ms();
	const uint64_t job = now < a->paused_until_ms ? 0 : line_match(line, now, a->number, &g);
	struct grant_ref grant = {a->number, m->serial};

	if (job)
		on_granted(d, job, grant);
	else
		asking_decline(d, &grant);
}

int asking_on_offer(struct mosixd *d, uint32_t from, const Mosix__RoomOffer *m)
{
	const struct asked_node *a = find_asked(from);
	const Mosix__RoomReport *r = m->report;

	if (!a || (m->grant && !m->grant->serial))
		return -EPROTO;
	if (r)
		line_heard(line, clock_ms(), from,
			   &(struct room_report){.cpus = r->cpus,
						 .free_cpus = r->free_cpus,
						 .memory_mib = r->memory_mib,
						 .free_memory_mib = r->free_memory_mib,
						 .fixed_cpus = r->fixed_cpus,
						 .fixed_mib = r->fixed_mib,
						 .can_park = r->can_park,
						 .free_cards = r->free_cards,
						 .next_job = r->next_job,
						 .next_uid = r->next_uid});
	if (m->grant)
		take_grant(d, a, m->grant);
	flush_soon(d);
	return 0;
}

void asking_on_link_down(const struct node *n)
{
	struct asked_node *a = find_asked(n->number);

	if (!a)
		return;
	a->has_wishes = false;
	line_forget_node(line, n->number);
	flush_soon(n->d);
}

void asking_mark_links(struct mosixd *d)
{
	for (const struct asked_node *a = asked; a; a = a->hh.next)
		if (a->has_wishes)
			links_mark(d, a->number);
}

/* A job of the queue counts for the CPUs that it holds, and any job for those that it uses. */
static void note_use(struct mosixd *d)
{
	const int64_t now = clock_ms();

	for (const struct job *j = jobs_first(d); j; j = j->hh.next) {
		const double cpus = MAX(j->usage.used / 1000.0, need_of_spec(j->spec).cpus);

		if (cpus > 0 && !job_has_ended(j) && !job_is_parked(j) &&
		    node_is_reachable(nodes_find(d, j->copy.node)))
			line_note_use(line, now, j->spec->uid, cpus);
	}
}

void asking_tick(struct mosixd *d)
{
	note_use(d);
	if (!jobs_in_line)
		return;
	update_nodes(d);
	flush_soon(d);
}

int asking_new(struct mosixd *d, granted_fn *granted)
{
	on_granted = granted;
	epoch_offset_ms = clock_read_nsec(CLOCK_REALTIME) / 1000000 - clock_ms();
	timer_init(&flush, on_flush, d);
	line = line_new(d->config.self, (uint64_t)clock_nsec());
	return line ? 0 : -ENOMEM;
}
