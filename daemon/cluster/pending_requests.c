/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tracks forwarded requests, with their timeouts and link failures (pending_requests.h). */
#include "daemon/cluster/pending_requests.h"

#include <errno.h>
#include <stdlib.h>
#include <utlist.h>

#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/links.h"
#include "daemon/cluster/nodes.h"

#define PENDING_MAX 4096
#define PENDING_PER_USER 1024 /* root is never refused */

struct pending_request {
	struct mosixd *d;
	struct requester who;
	uint64_t number;
	uint32_t node;
	double seconds;
	struct ev_timer timer; /* timeout for the answer */
	uint16_t type;         /* of the message */
	uint8_t *body;         /* the packed message, while it waits for the link */
	size_t len;
	struct pending_request *prev, *next;
};

struct pending_requests {
	struct pending_request *list;
	unsigned int count;
	uint64_t last_number;
};

int pending_requests_new(struct mosixd *d)
{
	d->pending_requests = calloc(1, sizeof(*d->pending_requests));
	return d->pending_requests ? 0 : -ENOMEM;
}

void pending_request_free(struct pending_request *p)
{
	struct pending_requests *ps = p->d->pending_requests;

	ev_timer_stop(p->d->loop, &p->timer);
	DL_DELETE(ps->list, p);
	ps->count--;
	free(p->body);
	free(p);
}

void pending_requests_free(struct mosixd *d)
{
	if (!d->pending_requests)
		return;
	while (d->pending_requests->list)
		pending_request_free(d->pending_requests->list);
	free(d->pending_requests);
	d->pending_requests = NULL;
}

static void fail_unreachable(const struct pending_request *p)
{
	const struct node *n = nodes_find(p->d, p->node);
	bool known = n && n->link_problem[0];

	request_fail(p->d, &p->who, EHOSTUNREACH, "%s cannot be reached%s%s",
		     node_title(p->d, p->node), known ? ": " : "", known ? n->link_problem : "");
}

static void pending_request_on_timeout(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct pending_request *p = w->data;

	request_fail(p->d, &p->who, ETIMEDOUT, "%s does not answer; try again",
		     node_title(p->d, p->node));
	pending_request_free(p);
}

static bool is_over_limit(const struct pending_requests *ps, uid_t uid)
{
	unsigned int own = 0;
	const struct pending_request *p;

	if (uid == 0)
		return false;
	DL_FOREACH (ps->list, p)
		own += p->who.uid == uid;
	return ps->count >= PENDING_MAX || own >= PENDING_PER_USER;
}

struct pending_request *pending_request_new(struct mosixd *d, const struct requester *who,
					    uint32_t node, double seconds)
{
	struct pending_request *p =
		is_over_limit(d->pending_requests, who->uid) ? NULL : calloc(1, sizeof(*p));

	if (!p) {
		request_fail(d, who, EAGAIN, "Too many requests wait for an answer; try again");
		return NULL;
	}
	p->d = d;
	p->who = *who;
	p->node = node;
	p->seconds = seconds;
	p->number = ++d->pending_requests->last_number;
	timer_init(&p->timer, pending_request_on_timeout, p);
	DL_APPEND(d->pending_requests->list, p);
	d->pending_requests->count++;
	return p;
}

uint64_t pending_request_number(const struct pending_request *p)
{
	return p->number;
}

const struct requester *pending_request_requester(const struct pending_request *p)
{
	return &p->who;
}

struct pending_request *pending_request_find(struct mosixd *d, uint32_t node, uint64_t number,
					     uint16_t type)
{
	struct pending_request *p;

	DL_FOREACH (d->pending_requests->list, p)
		if (p->number == number && p->node == node && p->type == type)
			return p;
	return NULL;
}

/* ------------------------------------------------------------------ sending */

static void send_now(struct pending_request *p)
{
	if (node_send_raw(p->d, p->node, p->type, p->body, p->len) < 0) {
		fail_unreachable(p);
		pending_request_free(p);
		return;
	}
	free(p->body);
	p->body = NULL;
	if (p->seconds > 0)
		timer_restart(p->d->loop, &p->timer, p->seconds, 0.0);
}

static void on_link_awaited(struct mosixd *d, uint64_t number, uint64_t unused)
{
	struct pending_request *p;

	DL_SEARCH_SCALAR(d->pending_requests->list, p, number, number);
	if (p)
		send_now(p);
}

void pending_request_send(struct pending_request *p, uint16_t type, const ProtobufCMessage *m)
{
	p->type = type;
	if (msg_pack(m, &p->body, &p->len) < 0) {
		fail_unreachable(p);
		pending_request_free(p);
	} else if (!link_wait(nodes_find(p->d, p->node), on_link_awaited, p->number, 0)) {
		send_now(p);
	}
}

void pending_requests_node_down(struct node *n)
{
	struct pending_request *p, *tmp;

	DL_FOREACH_SAFE (n->d->pending_requests->list, p, tmp) {
		if (p->node != n->number || p->body)
			continue;
		request_fail(n->d, &p->who, EHOSTUNREACH,
			     "The link to %s broke; whether it was done is not known",
			     node_title(n->d, n->number));
		pending_request_free(p);
	}
}

void pending_requests_mark_nodes(struct mosixd *d)
{
	struct pending_request *p;

	DL_FOREACH (d->pending_requests->list, p)
		links_mark(d, p->node);
}

void pending_requests_client_gone(struct mosixd *d, uint64_t client)
{
	struct pending_request *p, *tmp;

	if (!d->pending_requests)
		return;
	DL_FOREACH_SAFE (d->pending_requests->list, p, tmp)
		if (p->who.client_serial == client)
			pending_request_free(p);
}
