/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries out the administrator's commands for this node (admin_commands.h), and passes those that
 * wait for moves to evacuation.c. Derives the flags that the node advertises from these commands,
 * the limit on guests and the load of the node's own users.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/balance/admin_priv.h"
#include "daemon/balance/balancer_priv.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/advertised_load.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/usage.h"
#include "daemon/home/jobs.h"
#include "daemon/home/orders.h"
#include "daemon/sample/sample.h"
#include "policy/balance/facts.h"
#include "policy/balance/load.h"

int admin_new(struct mosixd *d, struct err *e)
{
	d->evacuations = calloc(1, sizeof(*d->evacuations));
	if (!d->evacuations)
		return err_sys(e, -ENOMEM, "Cannot set up the administrator's commands");
	admin_state_load(&d->admin);
	return 0;
}

void admin_free(struct mosixd *d)
{
	if (!d->evacuations)
		return;
	evacuation_free_all(d);
	free(d->evacuations);
	d->evacuations = NULL;
}

/* ------------------------------------------------------------------ the state in force */

bool admin_is_balancing_off(const struct mosixd *d)
{
	return d->admin.balance_off || !d->config.conf.balance;
}

/* Counts the copies of other homes' jobs that have not ended and are not leaving. */
static unsigned int count_staying(struct mosixd *d)
{
	unsigned int n = 0;

	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		n += jobid_home(c->key.job) != d->config.self && !c->discarded &&
		     c->state != MOSIX__GUEST_STATE__GUEST_DUMPING &&
		     c->state != MOSIX__GUEST_STATE__GUEST_DUMPED &&
		     c->state != MOSIX__GUEST_STATE__GUEST_ENDED;
	return n;
}

bool admin_must_expel(struct mosixd *d)
{
	const uint32_t max = d->config.conf.guests_max;

	return evacuation_is_expelling(d) ||
	       (copies_count_foreign(d) > max && count_staying(d) > max);
}

static bool is_owner_busy(struct mosixd *d)
{
	const struct node_facts *self = sample_facts(d);
	uint64_t guests = 0;

	if (!d->config.conf.owner_first)
		return false;
	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		struct job_facts j;

		if (jobid_home(c->key.job) == d->config.self)
			continue;
		copy_usage_facts(c, &j);
		guests += j.demand;
	}
	return load_is_owner_busy(self->flags & NODE_OWNER_BUSY, self, guests);
}

void admin_publish_flags(struct mosixd *d)
{
	const struct admin_state *k = &d->admin;
	bool full = copies_count_foreign(d) >= d->config.conf.guests_max;
	uint32_t flags = 0;

	if (k->block || k->drain || full || evacuation_is_expelling(d))
		flags |= NODE_NO_GUESTS;
	if (full && !k->block && d->config.conf.guests_max)
		flags |= NODE_FULL;
	if (k->drain)
		flags |= NODE_DRAINING;
	if (admin_is_balancing_off(d))
		flags |= NODE_NO_BALANCE;
	if (is_owner_busy(d))
		flags |= NODE_OWNER_BUSY;
	sample_set_flags(
		d, NODE_NO_GUESTS | NODE_FULL | NODE_DRAINING | NODE_NO_BALANCE | NODE_OWNER_BUSY,
		flags);
	sample_set_classes(d, d->config.conf.guest_classes);
}

/* ------------------------------------------------------------------ requests */

/* A command that is in force, and waits for the disk. */
struct change {
	struct mosixd *d;
	struct requester who;
	bool *field, before;
	const char *what;      /* ends the answer */
	Mosix__Request *drain; /* or NULL */
};

static void apply_flags(struct mosixd *d, const bool *changed)
{
	admin_publish_flags(d);
	balancer_decide_soon(d);
	if (changed == &d->admin.stay)
		jobs_send_settings(d);
	/* Neither copies_drain_refuses() nor a script that lists the nodes can wait for gossip. */
	for (struct node *n = changed == &d->admin.drain ? nodes_first(d) : NULL; n; n = n->hh.next)
		if (n->peer)
			advertised_load_send(d, n->number);
}

static void ignore_result(void *unused, int r)
{
}

static void on_flag_stored(void *arg, int r)
{
	_cleanup_free_ struct change *c = arg;
	_cleanup_(msg_freep) Mosix__Request *drain = c->drain;
	struct mosixd *d = c->d;
	char text[192];

	if (r < 0) {
		*c->field = c->before;
		apply_flags(d, c->field);
		/* The file of a later command may have the flag. */
		admin_state_store(d->loop, &d->admin, ignore_result, NULL);
		request_fail(d, &c->who, -r, "Cannot write %s: %s", ADMIN_STATE_FILE, strerror(-r));
		return;
	}
	snprintf(text, sizeof(text), "%s %s", drain ? "This node" : node_title(d, d->config.self),
		 c->what);
	log_info("%s", text);
	if (!drain)
		request_done(d, &c->who, text);
	else if (d->admin.drain)
		evacuation_start(d, &c->who, drain);
	else
		request_fail(d, &c->who, ECANCELED, "The drain was cancelled");
}

/* Sets the field at once, and takes that back if it cannot be stored. */
static void change_flag(struct change wanted, bool on, const Mosix__Request *drain)
{
	struct change *c = malloc(sizeof(*c));

	wanted.drain = c && drain ? msg_copy(&drain->base) : NULL;
	if (!c || (drain && !wanted.drain)) {
		free(c);
		request_fail(wanted.d, &wanted.who, ENOMEM, "mosixd has run out of memory");
		return;
	}
	*c = wanted;
	c->before = *c->field;
	*c->field = on;
	apply_flags(c->d, c->field);
	admin_state_store(c->d->loop, &c->d->admin, on_flag_stored, c);
}

static void change_flag_and_reply(struct mosixd *d, const struct requester *who, bool *field,
				  bool on, const char *what)
{
	change_flag((struct change){.d = d, .who = *who, .field = field, .what = what}, on, NULL);
}

static void set_drain(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	change_flag(
		(struct change){
			.d = d, .who = *who, .field = &d->admin.drain, .what = "is drained"},
		true, m);
}

static void set_stay(struct mosixd *d, const struct requester *who, bool on)
{
	change_flag_and_reply(d, who, &d->admin.stay, on,
			      on ? "does not let its jobs move automatically"
				 : "lets its jobs move automatically");
}

static void set_balance(struct mosixd *d, const struct requester *who, bool on)
{
	if (on && !d->config.conf.balance)
		request_fail(d, who, EPERM,
			     "%s has [balance] enabled = no in " CONF_FILE
			     ": change that and reload mosixd",
			     node_title(d, d->config.self));
	else
		change_flag_and_reply(d, who, &d->admin.balance_off, !on,
				      on ? "balances its load"
					 : "does not move jobs to balance its load");
}

void admin_go_down(struct mosixd *d)
{
	d->admin.goes_down = d->admin.drain = true;
	balancer_clear_pauses(d);
	apply_flags(d, &d->admin.drain);
}

bool admin_is_request(Mosix__RequestOp op)
{
	return (int)op >= MOSIX__REQUEST_OP__OP_DRAIN && (int)op <= MOSIX__REQUEST_OP__OP_BALANCE;
}

static void node_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	struct admin_state *k = &d->admin;

	switch ((int)m->op) {
	case MOSIX__REQUEST_OP__OP_DRAIN:
		set_drain(d, who, m);
		break;
	case MOSIX__REQUEST_OP__OP_UNDRAIN:
		evacuation_cancel(d, MOSIX__REQUEST_OP__OP_DRAIN, "The drain was cancelled");
		change_flag_and_reply(d, who, &k->drain, false, "is no longer drained");
		break;
	case MOSIX__REQUEST_OP__OP_BLOCK:
		change_flag_and_reply(d, who, &k->block, true, "takes no jobs of other nodes");
		break;
	case MOSIX__REQUEST_OP__OP_UNBLOCK:
		evacuation_cancel(d, MOSIX__REQUEST_OP__OP_EXPEL,
				  "The node takes jobs of other nodes again");
		change_flag_and_reply(d, who, &k->block, false, "takes jobs of other nodes");
		break;
	case MOSIX__REQUEST_OP__OP_EXPEL:
		evacuation_start(d, who, m);
		break;
	case MOSIX__REQUEST_OP__OP_STAY:
	case MOSIX__REQUEST_OP__OP_UNSTAY:
		set_stay(d, who, m->op == MOSIX__REQUEST_OP__OP_STAY);
		break;
	case MOSIX__REQUEST_OP__OP_SPEED:
		sample_set_speed(d, who, m->value);
		break;
	case MOSIX__REQUEST_OP__OP_BALANCE:
		set_balance(d, who, m->on);
		break;
	default:
		request_fail(d, who, ENOTSUP, "This mosixd does not know the request");
	}
}

void admin_request(struct mosixd *d, const struct requester *who, const Mosix__Request *m)
{
	if (m->op == MOSIX__REQUEST_OP__OP_BRING)
		evacuation_start(d, who, m);
	else if (who->uid != 0)
		request_fail_not_root(d, who);
	else if (d->admin.goes_down)
		request_fail(d, who, ESHUTDOWN, "%s shuts down", node_title(d, d->config.self));
	else
		node_request(d, who, m);
}
