/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Explains to the user of a drain or expel why a copy that must leave is still here. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "common/job_id.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/gossip/gossip_io.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"

/* The explanation names at most this many nodes. */
#define NAMED_MAX 6u

static const char *const reason_texts[] = {
	[BALANCE_WHY_NONE] = "can take it",
	[BALANCE_WHY_DRAINED] = "drained",
	[BALANCE_WHY_BLOCKED] = "blocked: takes no guests",
	[BALANCE_WHY_FULL] = "full: has reached its limit of guests",
	[BALANCE_WHY_OWNER] = "needed by its own users",
	[BALANCE_WHY_CLASS] = "takes no guests of its class",
	[BALANCE_WHY_NO_MOVES] = "cannot take part in moves",
	[BALANCE_WHY_ALLOWED] = "not among its nodes (mosix-run --on)",
	[BALANCE_WHY_MEMORY] = "has too little memory for it",
	[BALANCE_WHY_REFUSED] = "refused it a moment ago",
	[BALANCE_WHY_CPU] = "has another kind of CPU; mosixctl migrate may still take it there",
};

struct sentence {
	char *text;
	size_t len;
	unsigned int named_count, omitted_count;
};

static void sentence_add(struct sentence *s, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));

static void sentence_add(struct sentence *s, const char *fmt, ...)
{
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(s->text + s->len, ERR_MAX - s->len, fmt, ap);
	va_end(ap);
	s->len = n < 0 || s->len + (size_t)n >= ERR_MAX ? ERR_MAX - 1 : s->len + (size_t)n;
}

static void sentence_add_node(struct sentence *s, struct node *n, const char *why)
{
	if (s->named_count == NAMED_MAX) {
		s->omitted_count++;
		return;
	}
	sentence_add(s, "%s%s (%s)", s->named_count ? ", " : ": ", node_title(n->d, n->number),
		     why);
	s->named_count++;
}

static const struct node_facts *facts_of(const struct balance_view *v, uint32_t node)
{
	for (size_t i = 0; i < v->node_count; i++)
		if (v->nodes[i].node == node)
			return &v->nodes[i];
	return NULL;
}

/* Returns why @n cannot take the job, or NULL if it can. */
static const char *refusal_reason(struct mosixd *d, const struct balance_view *v,
				  const struct job_facts *j, const struct node *n)
{
	const struct node_facts *f = facts_of(v, n->number);
	const struct cpu own = cpu_of_node(d->own_info);
	enum balance_why why;

	if (!f)
		return node_is_reachable(n) ? "has not reported its load yet" : "cannot be reached";
	why = balance_why_stays(d->balancer->policy, v, j, f);
	if (why == BALANCE_WHY_REFUSED && compatibility_is_other_kind(&own, n))
		why = BALANCE_WHY_CPU;
	return why == BALANCE_WHY_NONE ? NULL : reason_texts[why];
}

/* Returns true if no other node can take the copy, and lists their reasons in @text. */
static bool has_no_destination(struct copy *c, char text[ERR_MAX])
{
	struct sentence s = {.text = text};
	struct mosixd *d = c->d;
	struct job_facts facts;
	struct balance_view v;

	if (balancer_view_short(d, &v) < 0)
		return false;
	balancer_job_facts(c, &facts);
	sentence_add(&s, "no other node can take it");
	for (struct node *n = nodes_first(d); n; n = n->hh.next) {
		const char *why;

		if (n->self || !node_is_listed(n) || gossip_io_state(n, NULL) == GOSSIP_LEFT)
			continue;
		why = refusal_reason(d, &v, &facts, n);
		if (!why)
			return false;
		sentence_add_node(&s, n, why);
	}
	if (s.omitted_count)
		sentence_add(&s, " and %u more", s.omitted_count);
	return true;
}

bool balancer_is_waiting(struct copy *c, char why[ERR_MAX])
{
	uint32_t home = jobid_home(c->key.job);

	if (c->state != MOSIX__GUEST_STATE__GUEST_RUNNING || c->move_number ||
	    balancer_find_asked(c->d->balancer, c->key))
		return false;
	if (!node_is_reachable(nodes_find(c->d, home))) {
		snprintf(why, ERR_MAX, "its home, %s, cannot be reached", node_title(c->d, home));
		return true;
	}
	if (balancer_pause_s(c)) {
		snprintf(why, ERR_MAX, "its move failed and will be tried again: %s", c->stuck.why);
		return true;
	}
	return has_no_destination(c, why);
}

bool balancer_cannot_move(struct copy *c)
{
	char why[ERR_MAX];

	return balancer_is_stuck(c, UINT32_MAX, why) || balancer_is_waiting(c, why);
}
