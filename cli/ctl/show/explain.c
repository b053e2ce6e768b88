/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl explain: prints whether a job can move, and the balancer's decisions about it with their
 * costs and loads. For a waiting or parked job, it prints what the job waits for, and for an ended
 * one how it has ended. The notices of a detached job follow.
 */
#include <time.h>

#include "cli/base/human.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/ended_jobs.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/net/message.h"
#include "policy/balance/balance.h"

/*
 * Returns the reason for a decision; the caller frees it. Prefers the daemon's text, which also
 * gives the outcome.
 */
static char *decision_reason(const Mosix__Decision *d)
{
	return human_safe(d->text && *d->text ? d->text : balance_reason_sentence(d->reason));
}

static bool is_staying(const Mosix__Decision *d)
{
	return !d->to || d->to == d->from || d->reason == BALANCE_NOTHING ||
	       (d->reason >= BALANCE_STAYS_LOCKED && d->reason != BALANCE_ROOM);
}

/* ------------------------------------------------------------------ JSON output */

static json_t *decision_json(const Mosix__Decision *d)
{
	json_t *o = json_object();

	json_object_set_new(o, "at", d->at ? json_integer((json_int_t)d->at) : json_null());
	json_object_set_new(o, "reason",
			    json_string(balance_reason_name((enum balance_reason)d->reason)));
	json_object_set_new(o, "stays", json_boolean(is_staying(d)));
	json_object_set_new(o, "from", json_integer(d->from));
	json_object_set_new(o, "to", json_integer(d->to));
	json_object_set_new(o, "cost_here", json_real(d->cost_here));
	json_object_set_new(o, "cost_there", json_real(d->cost_there));
	json_object_set_new(o, "threshold", json_real(d->threshold));
	json_object_set_new(o, "load_here", json_integer(d->load_here));
	json_object_set_new(o, "load_there", json_integer(d->load_there));
	json_object_set_new(o, "move_ms", json_integer(d->move_ms));
	json_object_set_new(o, "downtime_ms",
			    d->has_downtime_ms ? json_integer(d->downtime_ms) : json_null());
	json_object_set_new(o, "age_needed_ms", json_integer(d->age_needed_ms));
	json_object_set_new(o, "files_node", json_integer(d->files_node));
	json_object_set_new(o, "files_time", json_real(d->files_time));
	json_object_set_new(o, "text", ctl_json_str(d->text));
	return o;
}

static json_t *waiting_json(const Mosix__Waiting *w)
{
	json_t *o = json_object(), *messages = json_array();

	for (size_t i = 0; i < w->n_sentences; i++)
		json_array_append_new(messages, ctl_json_str(w->sentences[i]));
	json_object_set_new(o, "reason", ctl_json_str(w->reason));
	json_object_set_new(o, "messages", messages);
	json_object_set_new(o, "ahead", json_integer(w->ahead));
	json_object_set_new(o, "jobs", ctl_json_jobs(w->jobs, w->n_jobs));
	return o;
}

static json_t *notices_json(const Mosix__Reply *m)
{
	json_t *list = m->n_jobs ? ended_notices_json(m->jobs[0]) : json_array();

	for (size_t i = 0; i < m->n_notices; i++)
		json_array_append_new(list, ctl_json_str(m->notices[i]));
	return list;
}

static int explain_json(const Mosix__Reply *m)
{
	json_t *o = json_object(), *reasons = json_array(), *decisions = json_array();

	for (size_t i = 0; i < m->n_reasons; i++)
		json_array_append_new(reasons, ctl_json_str(m->reasons[i]));
	for (size_t i = 0; i < m->n_decisions; i++)
		json_array_append_new(decisions, decision_json(m->decisions[i]));
	if (m->waiting)
		json_object_set_new(o, "waiting", waiting_json(m->waiting));
	if (m->checkpoint)
		json_object_set_new(o, "checkpoint", ctl_json_str(m->checkpoint));
	if (m->family)
		json_object_set_new(o, "family", ctl_json_str(m->family));
	if (m->n_jobs)
		json_object_set_new(o, "ended", ended_json(m->jobs[0]));
	json_object_set_new(o, "notices", notices_json(m));
	json_object_set_new(o, "movable", json_boolean(m->movable));
	json_object_set_new(o, "reasons", reasons);
	json_object_set_new(o, "decisions", decisions);
	return ctl_json_print(o);
}

/* ------------------------------------------------------------------ text output */

/* Prints costs with three significant digits, because they can be of any magnitude. */
static void print_costs(const Mosix__Decision *d, const char *there)
{
	printf("  cost:  %.3g here, %.3g on %s; a move needs a cost above %.3g here\n",
	       d->cost_here, d->cost_there, there, d->threshold);
	printf("  load:  %.2f here, %.2f on %s\n", d->load_here / 100.0, d->load_there / 100.0,
	       there);
}

static void print_files(const Mosix__Decision *d, const Mosix__Reply *nodes)
{
	char buf[16];
	_cleanup_free_ char *name =
		human_safe(client_node_name(nodes, d->files_node, buf, sizeof(buf)));

	if (name && d->files_time >= 0.1)
		printf("  files: it uses files of %s or talks to it; on another node it takes "
		       "about %.1f times as long\n",
		       name, 1 + d->files_time);
}

static void print_current_decision(const Mosix__Decision *d, const Mosix__Reply *nodes)
{
	_cleanup_free_ char *here = NULL, *there = NULL, *text = decision_reason(d);
	char buf[16];

	here = human_safe(client_node_name(nodes, d->from, buf, sizeof(buf)));
	there = human_safe(client_node_name(nodes, d->to, buf, sizeof(buf)));
	if (!here || !there || !text)
		return;
	if (is_staying(d))
		printf("Now it stays on %s.\n", here);
	else
		printf("Now it would move from %s to %s.\n", here, there);
	printf("  %s.\n", text);
	if (d->to && d->to != d->from)
		print_costs(d, there);
	print_files(d, nodes);
	if (d->move_ms)
		printf("  move:  takes about %s", human_usec(d->move_ms * UINT64_C(1000)).s);
	if (d->downtime_ms && d->downtime_ms < d->move_ms)
		printf(", stops the job for %s", human_usec(d->downtime_ms * UINT64_C(1000)).s);
	if (d->move_ms && d->age_needed_ms && d->age_needed_ms < UINT32_MAX)
		printf(", and pays off after %s", human_usec(d->age_needed_ms * UINT64_C(1000)).s);
	if (d->move_ms)
		putchar('\n');
}

static void print_past_decision(const Mosix__Decision *d, const Mosix__Reply *nodes)
{
	_cleanup_free_ char *from = NULL, *to = NULL, *text = decision_reason(d);
	time_t at = (time_t)d->at;
	char buf[16], when[32] = "-";
	struct tm tm;

	from = human_safe(client_node_name(nodes, d->from, buf, sizeof(buf)));
	to = human_safe(client_node_name(nodes, d->to, buf, sizeof(buf)));
	if (d->at && localtime_r(&at, &tm))
		strftime(when, sizeof(when), "%F %T", &tm);
	if (!from || !to || !text)
		return;
	printf("  %s  %s", when, from);
	if (!is_staying(d))
		printf(" to %s", to);
	printf(": %s", text);
	if (d->cost_here > 0 || d->cost_there > 0)
		printf(" (cost %.3g here, %.3g there, threshold %.3g)", d->cost_here, d->cost_there,
		       d->threshold);
	putchar('\n');
}

static void print_note(const char *note)
{
	_cleanup_free_ char *text = note ? human_safe(note) : NULL;

	if (text)
		puts(text);
}

static void print_waiting(const char *job, const Mosix__Waiting *w)
{
	printf("%s waits:\n", job);
	for (size_t i = 0; i < w->n_sentences; i++) {
		_cleanup_free_ char *text = human_safe(w->sentences[i]);

		printf("  %s.\n", text ? text : "");
	}
}

static void print_notice(size_t index, const char *notice)
{
	_cleanup_free_ char *text = human_safe(notice);

	printf("%s  %s\n", index ? "" : "Notices:\n", text ? text : "");
}

static void print_ended(const char *job, const Mosix__JobRow *row)
{
	_cleanup_free_ char *problem =
		ended_has_problem(row) && row->problem ? human_safe(row->problem) : NULL;

	if (row->lost)
		printf("%s is lost", job);
	else
		printf("%s has ended with status %d", job, ended_exit_status(row));
	if (problem)
		printf(":\n  %s\n", problem);
	else
		printf(".\n");
	for (size_t i = 0; ended_notice_at(row, i); i++)
		print_notice(i, ended_notice_at(row, i));
}

static void explain_print(const struct ctl *ctl, const Mosix__Reply *m, const Mosix__Reply *nodes)
{
	size_t before = 0;

	if (m->waiting)
		print_waiting(ctl->argv[0], m->waiting);
	else
		printf(m->movable ? "%s can move.\n" : "%s cannot move now:\n", ctl->argv[0]);
	for (size_t i = 0; i < m->n_reasons; i++) {
		_cleanup_free_ char *text = human_safe(m->reasons[i]);

		printf("  %s\n", text ? text : "");
	}
	print_note(m->checkpoint);
	print_note(m->family);
	/* Past decisions have a time; the decision that would be made now has none. */
	if (m->n_decisions && !m->decisions[0]->at)
		print_current_decision(m->decisions[before++], nodes);
	if (before < m->n_decisions)
		printf("Before:\n");
	for (; before < m->n_decisions; before++)
		print_past_decision(m->decisions[before], nodes);
	for (size_t i = 0; i < m->n_notices; i++)
		print_notice(i, m->notices[i]);
}

int ctl_explain(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *reply = NULL;
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_EXPLAIN);
	int r;

	if (ctl->argc != 1)
		return ctl_usage("explain needs one job or process number");
	r = ctl_parse_job(ctl->argv[0], &q);
	if (r)
		return r;
	r = ctl_ask(ctl, &q, NULL, NULL, &reply);
	if (!r && !ctl->json && reply->n_decisions)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	if (!ctl->json && reply->n_jobs)
		print_ended(ctl->argv[0], reply->jobs[0]);
	else if (!ctl->json)
		explain_print(ctl, reply, nodes);
	else if (explain_json(reply))
		return CTL_FAILED;
	return reply->movable ? CTL_OK : CTL_FAILED;
}
