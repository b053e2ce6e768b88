/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends MSG_PULL_REQUEST; see pulls.h. */
#include "job/guest/tether/pulls.h"

#include <stdio.h>

#include "common/mfs/job_marks.h"
#include "job/guest/event_loop.h"

#define ASK_SECONDS 0.5 /* between two requests for one reason */
/* A verdict takes far longer than a datagram, so a job gets only this many in this time. */
#define DATAGRAMS_MAX 100
#define DATAGRAM_SECONDS 60.0
#define MANY_DATAGRAMS "it sends many datagrams without connect()"

static bool has_asked;

bool pulls_were_asked(void)
{
	return has_asked;
}

static void request(const struct pulls *p, const char *text, struct verdict *v, uint64_t call)
{
	Mosix__Pull m = MOSIX__PULL__INIT;
	struct service *s = &v->service;

	if (!s->kind && !carried_allows_pull(p->carried, text))
		return;
	has_asked = true;
	m.has_job = m.has_gen = m.has_cause = m.has_waits = m.has_call = true;
	m.job = p->copy->job;
	m.gen = p->copy->gen;
	m.text = (char *)text;
	m.cause = v->cause;
	m.call = call;
	m.waits = v->must_wait && !v->fallback;
	m.has_service = m.has_number = m.has_name = s->kind && s->name_len <= sizeof(s->name);
	m.service = s->kind;
	m.number = s->number;
	m.name = (ProtobufCBinaryData){s->name_len, s->name};
	daemon_send(p->daemon, MOSIX__MSG_TYPE__MSG_PULL_REQUEST, &m.base);
}

void pulls_ask(const struct pulls *p, const char *why)
{
	request(p, why, &(struct verdict){0}, 0);
}

void pulls_ask_for(const struct pulls *p, struct verdict *v, uint64_t call)
{
	char text[PULL_TEXT_MAX + sizeof(PULL_WAITS_TEXT)];

	snprintf(text, sizeof(text), "%s%s", v->text,
		 v->must_wait && !v->fallback ? PULL_WAITS_TEXT : "");
	request(p, text, v, call);
}

void pulls_ask_for_call(const struct pulls *p, struct call *c)
{
	if (ev_now(event_loop) < c->asked_at + ASK_SECONDS)
		return;
	pulls_ask_for(p, &c->verdict, c->serial);
	c->asked_at = ev_now(event_loop);
}

void pulls_ask_for_wish(struct pulls *p)
{
	const char *wish = carried_find_wish(p->carried);
	struct verdict v = {.cause = PULL_CARRIED};

	if (!wish || ev_now(event_loop) < p->wished_at + ASK_SECONDS)
		return;
	p->wished_at = ev_now(event_loop);
	v.must_wait = carried_needs_home(p->carried);
	request(p, wish, &v, 0);
}

void pulls_note_declined(struct pulls *p, const Mosix__Pull *m)
{
	p->datagrams.stays |= m->cause == PULL_DATAGRAMS;
	if (m->cause == PULL_CARRIED && carried_find_wish(p->carried))
		carried_give_up(p->carried);
	if (m->cause == PULL_MAPPED_FILE)
		job_mark_set(p->copy->job, JOB_MARK_STAYS, NULL);
}

void pulls_count_datagram(struct pulls *p, struct verdict *v)
{
	if (ev_now(event_loop) >= p->datagrams.until) {
		p->datagrams.until = ev_now(event_loop) + DATAGRAM_SECONDS;
		p->datagrams.count = 0;
		p->datagrams.stays = p->copy->spec->user_placed;
	}
	if (++p->datagrams.count > DATAGRAMS_MAX && !p->datagrams.stays && v->kind == VERDICT_GO_ON)
		*v = (struct verdict){VERDICT_PULL, .cause = PULL_DATAGRAMS,
				      .text = MANY_DATAGRAMS};
}
