/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The balancer's main loop. Once a second, and as soon as a move has ended, it asks the policy
 * whether a copy should leave this node, and sends the request to that job's home. It also backs
 * off from copies that failed to move. For mosixctl explain it reports what the policy would decide
 * about a copy now.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/balance/admin_priv.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/decision.h"
#include "daemon/home/jobs.h"
#include "daemon/sample/sample.h"

#define FILL_MS_PER_MIB 0.15 /* measured for inheriting small pages; huge ones cost less */
#define TICK_SECONDS 1.0
/* Timeout for MoveResult, in case home does not reply although its link is up. */
#define ASK_TIMEOUT_USEC (180 * 1000000LL)
/* The pause after a copy has failed to move. It doubles with each failure. */
#define STUCK_USEC (5 * 1000000LL)
#define STUCK_DOUBLINGS 7u
/*
 * The pause lasts at least this many times as long as the failed move. The job may have been frozen
 * throughout, and should lose only a small share of its time. Does not apply during drain or expel.
 */
#define STUCK_SHARE 20

/* ------------------------------------------------------------------ failed moves */

/* Starts a pause for @c. @took_usec is the failed move's duration, or 0 if not due to the job. */
static void mark_stuck(struct copy *c, int64_t took_usec, const char *why)
{
	struct copy_stuck *s = &c->stuck;
	uint32_t n = s->tries < STUCK_DOUBLINGS ? s->tries : STUCK_DOUBLINGS;
	int64_t pause = STUCK_USEC << n;

	if (pause < STUCK_SHARE * took_usec && !c->d->admin.drain && !admin_must_expel(c->d))
		pause = STUCK_SHARE * took_usec;
	s->tries++;
	s->until_usec = clock_usec() + pause;
	snprintf(s->why, sizeof(s->why), "%s", why && why[0] ? why : "its last move failed");
}

/* Returns true if the job's list of allowed nodes names no other known node. */
static bool is_bound_to_this_node(const struct copy *c)
{
	const struct copy_settings *w = &c->settings;

	for (uint32_t i = 0; i < w->allowed_count; i++)
		if (w->allowed[i] != c->d->config.self && nodes_find(c->d, w->allowed[i]))
			return false;
	return w->allowed_count != 0;
}

bool balancer_is_stuck(const struct copy *c, uint32_t tries, char why[ERR_MAX])
{
	if (c->settings.lock) {
		snprintf(why, ERR_MAX, "it is locked to its node (see mosixctl unlock)");
		return true;
	}
	if (is_bound_to_this_node(c)) {
		snprintf(why, ERR_MAX, "its user allows it on no other node");
		return true;
	}
	snprintf(why, ERR_MAX, "%s", c->stuck.why);
	return c->stuck.tries >= tries;
}

uint32_t balancer_pause_s(const struct copy *c)
{
	int64_t left = c->stuck.until_usec - clock_usec();

	return left > 0 ? (uint32_t)(left / 1000000) + 1 : 0;
}

void balancer_clear_pauses(struct mosixd *d)
{
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		c->stuck = (struct copy_stuck){0};
}

/* ------------------------------------------------------------------ asking */

bool balancer_is_urgent(struct copy *c)
{
	const struct asked_move *a = balancer_find_asked(c->d->balancer, c->key);

	return c->d->admin.drain || (a && a->reason == BALANCE_MEMORY);
}

bool balancer_keeps_listener(struct copy *c, uint32_t to)
{
	const struct asked_move *a = balancer_find_asked(c->d->balancer, c->key);
	const struct job *own = jobs_find(c->d, c->key.job);

	if (!a || a->to != to || a->reason == BALANCE_MEMORY)
		return false;
	/* The drain of a child's home has to wait for the root anyway. */
	if (a->reason == BALANCE_DRAIN)
		return own && own->spec->automatic;
	return a->reason != BALANCE_OWNER || !admin_must_expel(c->d);
}

static void forget_asked(struct balancer *b, struct asked_move *a)
{
	*a = b->asked[--b->asked_count];
}

static void send_move_request(struct mosixd *d, struct copy *c, const struct balance_decision *dec)
{
	Mosix__MoveRequest m = MOSIX__MOVE_REQUEST__INIT;
	Mosix__Decision numbers;
	struct job_facts facts;
	struct balancer *b = d->balancer;

	balancer_job_facts(c, &facts);
	decision_pack(&numbers, dec, d->config.self);
	m.has_job = m.has_gen = m.has_demand = m.has_memory = true;
	m.job = c->key.job;
	m.gen = (uint32_t)c->key.gen;
	m.decision = &numbers;
	m.demand = facts.demand;
	m.memory = (uint64_t)dec->memory << 20;
	decision_log(d, c->key.job, &numbers, "is to move");
	d->counters.decisions[dec->reason]++;
	if (node_send(d, jobid_home(c->key.job), MOSIX__MSG_TYPE__MSG_MOVE_REQUEST, &m.base) < 0) {
		mark_stuck(c, 0, "its home cannot be reached");
		return;
	}
	b->asked[b->asked_count++] = (struct asked_move){
		.job = m.job,
		.gen = m.gen,
		.to = dec->to,
		.memory = facts.memory,
		.reason = dec->reason,
		.since_usec = clock_usec(),
	};
}

static struct copy *find_running_copy(struct mosixd *d, uint64_t job)
{
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		if (c->key.job == job && c->state == MOSIX__GUEST_STATE__GUEST_RUNNING)
			return c;
	return NULL;
}

/* Forgets the requests that have timed out or whose copy is gone. Returns how many are left. */
static size_t expire_asked(struct mosixd *d)
{
	struct balancer *b = d->balancer;

	for (size_t i = b->asked_count; i-- > 0;) {
		struct asked_move *a = &b->asked[i];

		if (!copies_find(d, a->job, a->gen) ||
		    clock_usec() - a->since_usec >= ASK_TIMEOUT_USEC)
			forget_asked(b, a);
	}
	return b->asked_count;
}

static void balancer_decide(struct mosixd *d)
{
	struct balance_decision dec;
	struct balance_view v;

	if (d->stopping || balancer_view(d, &v) < 0 || !v.job_count || !v.node_count)
		return;
	for (size_t n = expire_asked(d); n < balance_moves_at_once(v.self, v.in_parallel); n++) {
		struct copy *c;

		if (!balance_decide(d->balancer->policy, &v, &dec))
			return;
		c = find_running_copy(d, dec.job);
		if (c && dec.to != d->config.self)
			send_move_request(d, c, &dec);
	}
}

int balancer_make_room(struct copy *c, uint32_t to)
{
	struct mosixd *d = c->d;
	struct balance_decision dec;
	struct job_facts facts;
	struct balance_view v;

	if (d->stopping || expire_asked(d))
		return -EBUSY;
	if (balancer_view(d, &v) < 0)
		return -ENOMEM;
	balancer_job_facts(c, &facts);
	if (!balance_make_room(d->balancer->policy, &v, &facts, to, &dec))
		return -EPERM;
	send_move_request(d, c, &dec);
	return 0;
}

int balancer_on_move_result(struct mosixd *d, uint32_t from, Mosix__MoveResult *m)
{
	struct balancer *b = d->balancer;
	struct asked_move *a = balancer_find_asked(b, (struct copy_key){m->job, m->gen});
	const int64_t now = clock_ms();
	struct copy *c;

	if (jobid_home(m->job) != from)
		return -EPROTO;
	if (!a)
		return 0;
	c = copies_find(d, m->job, m->gen);
	if (!m->moved && m->refused)
		balance_refused(b->policy, now, m->job, a->to);
	else
		balance_moved(b->policy, now, m->job, a->to, m->moved,
			      (uint32_t)(m->total_usec / 1000), a->memory);
	if (!m->moved && !m->refused && c)
		mark_stuck(c,
			   node_is_reachable(nodes_find(d, a->to)) ? clock_usec() - a->since_usec
								   : 0,
			   m->text);
	if (c && (m->cause == CAUSE_OTHER_CPU || m->cause == CAUSE_REGISTERS))
		c->stuck.cpu_refusals++;
	if (!m->moved)
		log_info("Job %s did not move to %s: %s", jobid_str(m->job).s, node_title(d, a->to),
			 m->text ? m->text : "?");
	forget_asked(b, a);
	if (m->moved)
		balancer_decide_soon(d);
	evacuation_update_soon(d);
	return 0;
}

void balancer_on_move_measured(struct mosixd *d, uint64_t total_usec, uint64_t bytes)
{
	balance_learn(d->balancer->policy, (uint32_t)(total_usec / 1000), mib(bytes));
}

void balancer_on_copy_removed(struct copy *c)
{
	struct balancer *b = c->d->balancer;

	if (!b)
		return;
	balancer_unlist_copy(c);
	if (c->d->stopping)
		return;
	/* The policy must remember a job that has only left, until its new node reports it. */
	if (c->exit_report)
		balance_forget(b->policy, c->key.job);
	admin_publish_flags(c->d);
}

void balancer_on_link_down(struct node *n)
{
	struct balancer *b = n->d->balancer;

	for (size_t i = b->asked_count; i-- > 0;)
		if (jobid_home(b->asked[i].job) == n->number)
			forget_asked(b, &b->asked[i]);
}

/* ------------------------------------------------------------------ explaining */

void balancer_explain_copy(struct copy *c, Mosix__Decision *ret, char text[ERR_MAX])
{
	struct mosixd *d = c->d;
	struct balance_decision dec = {.job = c->key.job, .to = d->config.self};
	struct job_facts facts;
	struct balance_view v;

	if (balancer_view(d, &v) == 0) {
		balancer_job_facts(c, &facts);
		balance_explain(d->balancer->policy, &v, &facts, &dec);
	}
	decision_pack(ret, &dec, d->config.self);
	/* The decision is hypothetical, so it has no time. */
	ret->has_at = false;
	ret->at = 0;
	snprintf(text, ERR_MAX, "%s", balance_reason_sentence(ret->reason));
	if (dec.reason == BALANCE_STAYS_UNMOVABLE && balancer_pause_s(c)) {
		size_t len = strlen(text);

		snprintf(text + len, ERR_MAX - len, "; the move is tried again in %u s: %s",
			 balancer_pause_s(c), c->stuck.why);
	}
	ret->text = text;
}

/* ------------------------------------------------------------------ timer and lifecycle */

static void balancer_on_timer(struct ev_loop *loop, struct ev_timer *t, int revents)
{
	struct mosixd *d = t->data;

	/* Let an idle node sleep. The next copy that arrives restarts the timer. */
	if (!copies_count(d))
		ev_timer_stop(loop, t);
	else
		balancer_decide(d);
}

void balancer_on_copy_added(struct copy *c)
{
	struct mosixd *d = c->d;

	if (!d->balancer)
		return;
	balancer_list_copy(c);
	if (!ev_is_active(&d->balancer->timer))
		ev_timer_again(d->loop, &d->balancer->timer);
}

void balancer_decide_soon(struct mosixd *d)
{
	timer_restart(d->loop, &d->balancer->timer, 0.0, TICK_SECONDS);
}

static void fill_policy_config(const struct mosixd *d, struct balance_config *c)
{
	const struct conf *conf = &d->config.conf;

	balance_config_init(c, d->config.self);
	c->home_threshold = conf->home_threshold;
	c->fill_ms_per_mib = FILL_MS_PER_MIB;
	if (conf->residency != CONF_DEFAULT)
		c->residency_ms = conf->residency * 1000;
	if (conf->hysteresis != CONF_DEFAULT)
		c->hysteresis = conf->hysteresis / 100.0;
	if (conf->memory_reserve != CONF_DEFAULT)
		c->memory_reserve = conf->memory_reserve;
}

void balancer_reload(struct mosixd *d)
{
	struct balance_config c;

	fill_policy_config(d, &c);
	balance_configure(d->balancer->policy, &c);
	admin_publish_flags(d);
	balancer_decide_soon(d);
}

int balancer_new(struct mosixd *d, struct err *e)
{
	struct balancer *b = calloc(1, sizeof(*b));
	struct balance_config c;
	uint64_t seed;

	d->balancer = b;
	if (!b)
		return err_sys(e, -ENOMEM, "Cannot start the balancer");
	arc4random_buf(&seed, sizeof(seed));
	b->age_factor = 1;
	load_sample(&b->owner, 0); /* the work of booting must not count fully */
	fill_policy_config(d, &c);
	b->policy = balance_new(&c, seed, NULL);
	if (!b->policy)
		return err_sys(e, -ENOMEM, "Cannot start the balancer");
	timer_start(d->loop, &b->timer, balancer_on_timer, d, TICK_SECONDS, TICK_SECONDS);
	admin_publish_flags(d);
	return 0;
}

void balancer_free(struct mosixd *d)
{
	struct balancer *b = d->balancer;

	if (!b)
		return;
	ev_timer_stop(d->loop, &b->timer);
	balance_free(b->policy);
	free(b->nodes);
	free(b->jobs);
	free(b->listed);
	free(b);
	d->balancer = NULL;
}
