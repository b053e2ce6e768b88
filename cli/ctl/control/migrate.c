/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl migrate: asks mosixd to move a job, and reports the downtime, total time and bytes.
 * --trace adds the time of each step.
 */
#include <langinfo.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/base/table.h"
#include "cli/ctl/control/commands.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/progress.h"
#include "cli/ctl/core/requests.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"

/*
 * The job's previous node and the names of the nodes. Only the report uses them, so the move does
 * not depend on finding the job or a node here.
 */
struct move_context {
	Mosix__Reply *ps;
	Mosix__Reply *nodes;
};

static void move_context_done(struct move_context *x)
{
	msg_free(x->ps);
	msg_free(x->nodes);
}

static uint32_t number_of_node(const struct move_context *x, const char *text,
			       const Mosix__JobRow *before)
{
	const Mosix__NodeRow *row;

	if (!strcmp(text, "home") && before)
		return before->home;
	row = node_find(x->nodes, text);
	return row ? row->node : 0;
}

struct moved {
	uint64_t job; /* 0: not known */
	uint32_t from, to;
	const Mosix__Reply *reply;
};

/* ------------------------------------------------------------------ --trace */

static int by_time(const void *a, const void *b)
{
	const Mosix__MoveStep *x = *(Mosix__MoveStep *const *)a, *y = *(Mosix__MoveStep *const *)b;

	return x->usec < y->usec ? -1 : x->usec > y->usec;
}

/* Returns the microseconds between step @i and the previous step on the same node. */
static int64_t step_took(const Mosix__Reply *m, size_t i)
{
	for (size_t k = i; k-- > 0;)
		if (m->steps[k]->node == m->steps[i]->node)
			return m->steps[i]->usec - m->steps[k]->usec;
	return 0;
}

static json_t *steps_json(const Mosix__Reply *m)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < m->n_steps; i++) {
		json_t *o = json_object();

		json_object_set_new(o, "node", json_integer(m->steps[i]->node));
		json_object_set_new(o, "step", ctl_json_str(m->steps[i]->name));
		json_object_set_new(o, "at_usec", json_integer(m->steps[i]->usec));
		json_object_set_new(o, "took_usec", json_integer(step_took(m, i)));
		json_array_append_new(rows, o);
	}
	return rows;
}

static int steps_print(const Mosix__Reply *m, const struct move_context *x)
{
	static const char *const columns[] = {">AT MS", ">TOOK MS", "NODE", "DONE", NULL};
	_cleanup_(table_freep) struct table *t = table_new(columns);
	char buf[16];

	for (size_t i = 0; t && i < m->n_steps; i++) {
		table_add(t, "%.1f", (double)m->steps[i]->usec / 1000);
		table_add(t, "%.1f", (double)step_took(m, i) / 1000);
		table_add(t, "%s", client_node_name(x->nodes, m->steps[i]->node, buf, sizeof(buf)));
		table_add(t, "%s", m->steps[i]->name ? m->steps[i]->name : "");
	}
	return t && table_print(t, stdout, ctl_width()) == 0 ? CTL_OK : CTL_FAILED;
}

/* ------------------------------------------------------------------ migrate */

static int moved_json(const struct ctl *ctl, const struct moved *m)
{
	json_t *o = json_object();

	json_object_set_new(o, "job", m->job ? ctl_json_str(jobid_str(m->job).s) : json_null());
	json_object_set_new(o, "from", m->from ? json_integer(m->from) : json_null());
	json_object_set_new(o, "to", json_integer(m->to));
	ctl_json_put_uint(o, "downtime_usec", m->reply->downtime_usec);
	ctl_json_put_uint(o, "total_usec", m->reply->total_usec);
	ctl_json_put_uint(o, "bytes", m->reply->bytes);
	if (json_array_size(ctl->warnings))
		json_object_set(o, "warnings", ctl->warnings);
	if (ctl->trace)
		json_object_set_new(o, "steps", steps_json(m->reply));
	return ctl_json_print(o);
}

static void print_node(const struct move_context *x, uint32_t node)
{
	char buf[16];
	_cleanup_free_ char *name = human_safe(client_node_name(x->nodes, node, buf, sizeof(buf)));

	fputs(node && name ? name : "?", stdout);
}

static int moved_print(const struct moved *m, const struct move_context *x)
{
	printf("moved %s ", m->job ? jobid_str(m->job).s : "job");
	print_node(x, m->from);
	fputs(!strcmp(nl_langinfo(CODESET), "UTF-8") ? " → " : " -> ", stdout);
	print_node(x, m->to);
	printf(", downtime %s", human_usec(m->reply->downtime_usec).s);
	printf(", total %s", human_usec(m->reply->total_usec).s);
	printf(", %s\n", human_bytes(m->reply->bytes).s);
	return CTL_OK;
}

static int report_move(const struct ctl *ctl, const Mosix__Request *q, const Mosix__Reply *reply,
		       const struct move_context *x)
{
	const Mosix__JobRow *before = ctl_find_job(x->ps, q);
	const Mosix__JobRow *after = reply->n_jobs ? reply->jobs[0] : NULL;
	struct moved m = {.reply = reply};

	m.job = q->has_job ? q->job : after ? after->job : before ? before->job : 0;
	m.from = before ? before->node : 0;
	m.to = after ? after->node : number_of_node(x, q->node, before);
	if (ctl->json)
		return moved_json(ctl, &m);
	if (ctl->quiet)
		return CTL_OK;
	/*
	 * If no move was timed, the daemon explains why: the job was already there, is on its way,
	 * …
	 */
	if (!reply->has_total_usec && reply->text && *reply->text) {
		_cleanup_free_ char *text = human_safe(reply->text);

		printf("%s\n", text ? text : "");
		return CTL_OK;
	}
	return ctl->trace && steps_print(reply, x) ? CTL_FAILED : moved_print(&m, x);
}

/* Applies --mode. Without that option, mosixd.conf decides. */
static int set_mode(const struct ctl *ctl, Mosix__Request *q)
{
	if (!ctl->mode)
		return 0;
	q->has_live = true;
	q->live = !strcasecmp(ctl->mode, "live");
	if (!q->live && strcasecmp(ctl->mode, "stop") != 0)
		return ctl_usage("--mode must be live or stop, not '%s'", ctl->mode);
	return 0;
}

int ctl_migrate(struct ctl *ctl)
{
	_cleanup_(move_context_done) struct move_context x = {0};
	_cleanup_(msg_freep) Mosix__Reply *reply = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_MIGRATE);
	Mosix__Request ps = client_request(MOSIX__REQUEST_OP__OP_PS);
	int r;

	if (ctl->argc != 2)
		return ctl_usage("migrate needs a job (or process number) and a node or 'home'");
	ps.has_tree = ps.tree = true; /* the job may be a child */
	ps.has_all = ps.all = geteuid() == 0;
	r = set_mode(ctl, &q);
	if (!r)
		r = ctl_parse_job(ctl->argv[0], &q);
	if (!r)
		r = ctl_ask(ctl, &ps, NULL, NULL, &x.ps);
	if (!r)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &x.nodes);
	if (r)
		return r;

	q.node = ctl->argv[1];
	r = ctl_ask_cancellable(ctl, &q, &reply);
	if (!r && reply->n_steps)
		qsort(reply->steps, reply->n_steps, sizeof(*reply->steps), by_time);
	return r ? r : report_move(ctl, &q, reply, &x);
}
