/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handles what mosixd tells the deputy; see home.h. */
#include "cli/run/deputy/home.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/base/human.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/system/scheduling.h"

struct home {
	struct home_parts parts;
	struct job_news news;
	char *node_times; /* in words, or NULL */
};

struct home *home_new(struct home_parts parts)
{
	struct home *h = malloc(sizeof(*h));

	if (h)
		*h = (struct home){.parts = parts};
	return h;
}

void home_free(struct home *h)
{
	if (!h)
		return;
	free(h->news.text);
	free(h->node_times);
	free(h);
}

const struct job_news *home_news(const struct home *h)
{
	return &h->news;
}

void home_forget_turn(struct home *h)
{
	if (h->news.answer != START_DECIDED)
		h->news.answer = START_UNANSWERED;
}

static void take_text(struct job_news *news, char **text)
{
	free(news->text);
	news->text = steal_ptr(*text);
}

static void on_started(struct home *h, Mosix__JobStartResult *m)
{
	const struct home_parts *p = &h->parts;
	struct job_news *news = &h->news;

	connection_note_answer(p->connection);
	if (news->answer == START_DECIDED) {
		/* A child that was restored with its family has a new number. */
		if (m->job && m->job != connection_job(p->connection)) {
			connection_set_job(p->connection, m->job);
			term_renew(p->term);
		}
		return;
	}
	if (p->opts->queue && !p->opts->detach && (m->waits || m->has_turn)) {
		news->answer = m->has_turn ? START_HAS_TURN : START_WAITS;
		if (m->job)
			news->waiting_job = m->job;
		return;
	}
	if (m->warning)
		voice_say(p->voice, "%s", m->warning);
	connection_set_job(p->connection, m->job);
	/* Beside a job of the same real-time priority, the deputy would pass no signal on. */
	if (!m->error && !p->opts->detach)
		scheduling_leave_real_time(0);
	news->answer = START_DECIDED;
	news->start_status = m->error;
	news->start_signal = m->signal;
	news->never_ran = m->never_ran;
	news->node = m->node;
	take_text(news, &m->text);
}

static void take_node_times(struct home *h, const Mosix__JobEnded *m)
{
	size_t size;
	FILE *f = m->n_node_times && !h->node_times ? open_memstream(&h->node_times, &size) : NULL;
	uint64_t all_usec = 0;
	char buf[16];

	if (!f)
		return;
	for (size_t i = 0; i < m->n_node_times; i++)
		all_usec += m->node_times[i]->cpu_usec;
	for (size_t i = 0; i < m->n_node_times; i++) {
		const Mosix__NodeTime *t = m->node_times[i];

		fprintf(f, "%s%s %s (%.0f%%)", i ? ", " : "",
			t->node ? nodes_name(h->parts.nodes, t->node, buf, sizeof(buf)) : "others",
			human_usec(t->cpu_usec).s,
			all_usec ? 100. * (double)t->cpu_usec / (double)all_usec : 100.);
	}
	fclose(f);
}

void home_say_node_times(const struct home *h)
{
	if (h->node_times)
		voice_say(h->parts.voice, "CPU time by node: %s", h->node_times);
}

static void on_ended(struct home *h, Mosix__JobEnded *m)
{
	struct job_news *news = &h->news;

	/* JobEnded may be repeated, and a normal end may later turn out to be a loss. */
	if (news->has_ended && !m->lost)
		return;
	parking_set(h->parts.parking, m->parked);
	news->has_ended = true;
	news->is_lost = m->lost && !m->parked;
	news->was_pulled = m->pulled;
	news->status = m->status;
	news->cpu_usec = m->cpu_usec;
	news->max_rss = m->max_rss;
	take_node_times(h, m);
	take_text(news, &m->text);
}

static void on_moved(struct home *h, const Mosix__JobMoved *m)
{
	const struct home_parts *p = &h->parts;
	char buf[16];

	if (p->opts->verbose && h->news.node != m->node)
		voice_say(p->voice, "job %s moved to %s",
			  jobid_str(connection_job(p->connection)).s,
			  nodes_name(p->nodes, m->node, buf, sizeof(buf)));
	h->news.node = m->node;
}

static void on_notice(const struct home_parts *p, const Mosix__JobNotice *m)
{
	if (m->parking)
		parking_begin(p->parking, m->parking);
	if (m->text)
		voice_say(p->voice, "%s", m->text);
}

static void on_link_up(const struct home_parts *p, const Mosix__LinkUp *m)
{
	if (!m->direct)
		output_file_let_go(p->descriptors->output);
	if (connection_path_up(p->connection, m))
		parking_set(p->parking, false);
}

static const ProtobufCMessageDescriptor *message_descriptor(uint16_t type)
{
	switch (type) {
	case MOSIX__MSG_TYPE__MSG_JOB_START_RESULT:
		return &mosix__job_start_result__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_ENDED:
		return &mosix__job_ended__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_MOVED:
		return &mosix__job_moved__descriptor;
	case MOSIX__MSG_TYPE__MSG_JOB_NOTICE:
		return &mosix__job_notice__descriptor;
	case MOSIX__MSG_TYPE__MSG_LINK_UP:
		return &mosix__link_up__descriptor;
	case MOSIX__MSG_TYPE__MSG_LINK_DOWN:
		return &mosix__guest_ref__descriptor;
	default:
		return NULL;
	}
}

static void on_frame(struct home *h, const struct chan_frame *f)
{
	const ProtobufCMessageDescriptor *desc = message_descriptor(f->type);
	_cleanup_(msg_freep) void *m = NULL;

	if (f->type == MOSIX__MSG_TYPE__MSG_LINK) {
		connection_receive_relayed(h->parts.connection, f);
		return;
	}
	if (!desc)
		return;
	m = msg_unpack(desc, f->body, f->len);
	if (!m)
		return;
	if (f->type == MOSIX__MSG_TYPE__MSG_JOB_START_RESULT)
		on_started(h, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_ENDED)
		on_ended(h, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_MOVED)
		on_moved(h, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_JOB_NOTICE)
		on_notice(&h->parts, m);
	else if (f->type == MOSIX__MSG_TYPE__MSG_LINK_UP)
		on_link_up(&h->parts, m);
	else
		connection_path_down(h->parts.connection, ((const Mosix__GuestRef *)m)->gen);
}

int home_wait(struct home *h, int timeout_ms)
{
	struct chan *daemon = connection_daemon(h->parts.connection);
	struct chan_frame f;
	const int r = daemon ? chan_recv(daemon, &f, timeout_ms) : -ENOTCONN;

	if (r < 0)
		return r;
	on_frame(h, &f);
	return 0;
}

void home_exchange(struct home *h)
{
	struct connection *c = h->parts.connection;
	struct chan_frame f;
	bool again;

	do {
		again = connection_fill_path(c);
		connection_process(c);
		while (connection_next(c, &f)) {
			on_frame(h, &f);
			again = true;
		}
		again |= connection_receive_direct(c);
	} while (again);
}
