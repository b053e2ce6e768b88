/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends requests to park a copy, and remembers how they have ended; see park_request.h. */
#include "daemon/memory/park_request.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/job_id.h"
#include "common/log.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"

#define ANSWER_MS 30000 /* within which home begins to save the job, or refuses */
#define PAUSE_MS 2000   /* after the first failure */
#define DOUBLINGS_MAX 8u

struct park_request {
	const struct copy *copy;
	bool is_open;
	int64_t at_ms; /* when it was sent, or has failed */
	unsigned int failures;
	UT_hash_handle hh;
};

static struct park_request *request_of(const struct copy *c)
{
	struct park_request *p;

	HASH_FIND_PTR(c->d->park_requests, &c, p);
	return p;
}

bool copy_is_being_parked(const struct copy *c)
{
	const struct park_request *p = request_of(c);

	return p && p->is_open &&
	       (c->checkpoint_req || c->killed || c->discarded ||
		clock_ms() < p->at_ms + ANSWER_MS);
}

static bool is_pausing(const struct park_request *p)
{
	if (p->is_open)
		return clock_ms() < p->at_ms + ANSWER_MS + (PAUSE_MS << DOUBLINGS_MAX);
	return clock_ms() < p->at_ms + (PAUSE_MS << MIN(p->failures - 1, DOUBLINGS_MAX));
}

bool copy_may_be_parked(const struct copy *c)
{
	const struct node *home = nodes_find(c->d, jobid_home(c->key.job));
	const struct park_request *p = request_of(c);

	if (c->state != MOSIX__GUEST_STATE__GUEST_RUNNING || !c->conn || c->killed ||
	    c->discarded || c->move_number || c->checkpoint_req || c->settings.resident ||
	    c->frozen_for_dead_home || c->d->own_info->criu_problem || (p && is_pausing(p)))
		return false;
	return node_is_linked(home);
}

static void note_failure(struct park_request *p)
{
	p->is_open = false;
	p->at_ms = clock_ms();
	p->failures++;
}

static int send_request(struct copy *c, Mosix__ParkRequest *m)
{
	struct park_request *p = request_of(c);
	int r;

	if (!copy_may_be_parked(c))
		return -EBUSY;
	if (!p) {
		p = calloc(1, sizeof(*p));
		if (!p)
			return -ENOMEM;
		p->copy = c;
		HASH_ADD_PTR(c->d->park_requests, copy, p);
	}
	p->is_open = true;
	p->at_ms = clock_ms();
	m->has_job = m->has_gen = m->has_memory = true;
	m->job = c->key.job;
	m->gen = (uint32_t)c->key.gen;
	log_info("Asking to park job %s: %s", jobid_str(m->job).s, m->text);
	r = node_send(c->d, jobid_home(m->job), MOSIX__MSG_TYPE__MSG_PARK_REQUEST, &m->base);
	if (r < 0)
		note_failure(p);
	return r;
}

int park_request_because(struct copy *c, char *why)
{
	Mosix__ParkRequest m = MOSIX__PARK_REQUEST__INIT;

	m.text = why;
	return send_request(c, &m);
}

int park_request(struct copy *c, uint64_t urgent_job)
{
	char text[ERR_MAX];

	snprintf(text, sizeof(text), "the more urgent job %s needs its room on %s",
		 jobid_str(urgent_job).s, node_title(c->d, c->d->config.self));
	return park_request_because(c, text);
}

int park_request_for_memory(struct copy *c, uint32_t resume_mib)
{
	Mosix__ParkRequest m = MOSIX__PARK_REQUEST__INIT;
	char text[ERR_MAX];

	snprintf(text, sizeof(text), "memory is short on %s", node_title(c->d, c->d->config.self));
	m.text = text;
	m.memory = (uint64_t)resume_mib << 20;
	c->d->counters.memory_parks++;
	return send_request(c, &m);
}

int park_request_on_refused(struct mosixd *d, uint32_t from, Mosix__ParkRequest *m)
{
	const struct copy *c = copies_find(d, m->job, m->gen);
	struct park_request *p = c ? request_of(c) : NULL;

	if (jobid_home(m->job) != from)
		return -EPROTO;
	if (!p || !p->is_open)
		return 0;
	log_info("Job %s is not parked: %s", jobid_str(m->job).s,
		 m->text ? m->text : "its home refuses");
	note_failure(p);
	return 0;
}

void park_request_on_link_down(struct node *n)
{
	for (struct park_request *p = n->d->park_requests; p; p = p->hh.next)
		if (p->is_open && jobid_home(p->copy->key.job) == n->number)
			note_failure(p);
}

void park_request_forget(const struct copy *c)
{
	struct park_request *p = request_of(c);

	if (!p)
		return;
	HASH_DEL(c->d->park_requests, p);
	free(p);
}
