/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl usage: asks each home what its ended jobs have used, and adds up the answers. */
#include <inttypes.h>
#include <sys/param.h>

#include "cli/base/human.h"
#include "cli/base/moment.h"
#include "cli/base/node_list.h"
#include "cli/base/table.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/show/commands.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/net/message.h"

#define OTHER_USERS UINT32_MAX

struct row {
	char period[32];
	uint32_t uid, node;
	uint64_t jobs, cpu_usec;
	double memory_byte_seconds;
	uint64_t gpu_usec;
};

struct usage {
	Mosix__UsageQuery query;
	Mosix__Reply *nodes;
	struct row *rows, total;
	size_t count, capacity;
	bool overshoots;
	json_t *missing;
};

static void usage_done(struct usage *u)
{
	msg_free(u->nodes);
	free(u->rows);
	json_decref(u->missing);
}

/* ------------------------------------------------------------------ options */

static int parse_key(const char *word, Mosix__UsageQuery *q)
{
	static const char *const periods[] = {
		[MOSIX__PERIOD__PERIOD_HOUR] = "hour",
		[MOSIX__PERIOD__PERIOD_DAY] = "day",
		[MOSIX__PERIOD__PERIOD_WEEK] = "week",
		[MOSIX__PERIOD__PERIOD_MONTH] = "month",
	};

	for (size_t i = 1; i < ARRAY_SIZE(periods); i++) {
		if (strcmp(word, periods[i]) != 0)
			continue;
		if (q->has_period)
			return ctl_usage("--by takes only one of hour, day, week and month");
		q->has_period = true;
		q->period = (Mosix__Period)i;
		return 0;
	}
	if (!strcmp(word, "user"))
		q->has_by_user = q->by_user = true;
	else if (!strcmp(word, "node"))
		q->has_by_node = q->by_node = true;
	else
		return ctl_usage("cannot sum by '%s'; name user, node, hour, day, week or month",
				 word);
	return 0;
}

static int parse_time(const char *text, enum moment_kind kind, uint64_t *ret)
{
	const time_t when = text ? moment_parse(text, time(NULL), kind) : 0;

	if (when < 0)
		return ctl_usage(
			"'%s' is not a time; write it like 2026-12-31, '2026-12-31 18:00', "
			"yesterday or 7d",
			text);
	*ret = (uint64_t)when;
	return 0;
}

static int parse_query(const struct ctl *ctl, Mosix__UsageQuery *q)
{
	_cleanup_free_ char *keys = strdup(ctl->by ? ctl->by : "user");
	int status = keys ? 0 : ctl_error("out of memory");

	if (ctl->argc)
		return ctl_usage("usage takes no arguments");
	for (char *rest = keys; rest && !status;)
		status = parse_key(strsep(&rest, ","), q);
	q->has_since = q->has_until = true;
	if (!status)
		status = parse_time(ctl->since, MOMENT_START, &q->since);
	if (!status)
		status = parse_time(ctl->until, MOMENT_END, &q->until);
	if (!status && ctl->until && q->since >= q->until)
		return ctl_usage("--since must be earlier than --until");
	return status;
}

/* ------------------------------------------------------------------ collecting */

static int compare_rows(const void *left, const void *right)
{
	const struct row *a = left, *b = right;
	const int order = strcmp(a->period, b->period);

	if (order)
		return order;
	if (a->uid != b->uid)
		return a->uid < b->uid ? -1 : 1;
	return (a->node > b->node) - (a->node < b->node);
}

static void add_row(struct row *to, const struct row *from)
{
	to->jobs += from->jobs;
	to->cpu_usec += from->cpu_usec;
	to->gpu_usec += from->gpu_usec;
	to->memory_byte_seconds += from->memory_byte_seconds;
}

static void merge_rows(struct usage *u)
{
	size_t kept = 0;

	if (u->count)
		qsort(u->rows, u->count, sizeof(*u->rows), compare_rows);
	for (size_t i = 0; i < u->count; i++) {
		add_row(&u->total, &u->rows[i]);
		if (kept && !compare_rows(&u->rows[kept - 1], &u->rows[i]))
			add_row(&u->rows[kept - 1], &u->rows[i]);
		else
			u->rows[kept++] = u->rows[i];
	}
	u->count = kept;
}

static int take_reply(struct usage *u, const Mosix__Reply *m)
{
	u->overshoots |= m->overshoots;
	for (size_t i = 0; i < m->n_usage; i++) {
		const Mosix__UsageRow *in = m->usage[i];
		struct row row = {"",          in->uid,      in->node,
				  in->jobs,    in->cpu_usec, MAX(in->memory_byte_seconds, 0),
				  in->gpu_usec};

		snprintf(row.period, sizeof(row.period), "%s", in->period ? in->period : "");
		if (ARRAY_APPEND(u->rows, u->capacity, u->count, row) < 0)
			return ctl_error("out of memory");
	}
	return 0;
}

int ctl_ask_usage(struct ctl *ctl, Mosix__UsageQuery *query, const Mosix__NodeRow *n,
		  json_t *missing, Mosix__Reply **ret)
{
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_USAGE);
	char number[16];
	struct err e;
	int r;

	if (!node_can_answer(n)) {
		ctl_note_missing(missing, n, "it cannot be reached");
		return 0;
	}
	snprintf(number, sizeof(number), "%u", n->node);
	q.node = number;
	q.usage = query;
	r = client_ask(ctl->chan, &q, NULL, NULL, ret, &e);
	if (r == -ECONNRESET || r == -EMSGSIZE)
		return ctl_fail(CTL_FAILED, &e);
	if (r < 0)
		ctl_note_missing(missing, n, e.text);
	return 0;
}

static int ask_home(struct ctl *ctl, struct usage *u, const Mosix__NodeRow *n)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	const int status = ctl_ask_usage(ctl, &u->query, n, u->missing, &m);

	return m ? take_reply(u, m) : status;
}

/* ------------------------------------------------------------------ printing */

static const char *user_of(const struct row *row, char *buf, size_t size)
{
	return row->uid == OTHER_USERS ? "(others)" : user_name(row->uid, buf, size);
}

static json_t *put_numbers(json_t *o, const struct row *row)
{
	ctl_json_put_uint(o, "jobs", row->jobs);
	ctl_json_put_uint(o, "cpu_usec", row->cpu_usec);
	ctl_json_put_uint(o, "gpu_usec", row->gpu_usec);
	json_object_set_new(o, "memory_byte_seconds", json_real(row->memory_byte_seconds));
	return o;
}

static json_t *row_json(const struct usage *u, const struct row *row)
{
	json_t *o = json_object();
	char buf[64];

	if (u->query.period)
		json_object_set_new(o, "period",
				    *row->period ? ctl_json_str(row->period) : json_null());
	if (u->query.by_user) {
		ctl_json_put_uint(o, "uid", row->uid);
		json_object_set_new(o, "user", ctl_json_str(user_of(row, buf, sizeof(buf))));
	}
	if (u->query.by_node)
		ctl_json_put_uint(o, "node", row->node);
	return put_numbers(o, row);
}

static int print_json(const struct usage *u)
{
	json_t *o = json_object(), *rows = json_array();

	for (size_t i = 0; i < u->count; i++)
		json_array_append_new(rows, row_json(u, &u->rows[i]));
	json_object_set_new(o, "usage", rows);
	json_object_set_new(o, "total", put_numbers(json_object(), &u->total));
	json_object_set_new(o, "exact", json_boolean(!u->overshoots));
	json_object_set(o, "missing", u->missing);
	return ctl_json_print(o);
}

static void add_keys(struct table *t, const struct usage *u, const struct row *row)
{
	char buf[64];

	if (u->query.period)
		table_add(t, "%s", *row->period ? row->period : "earlier");
	if (u->query.by_user)
		table_add(t, "%s", user_of(row, buf, sizeof(buf)));
	if (u->query.by_node)
		table_add(t, "%s",
			  row->node ? client_node_name(u->nodes, row->node, buf, sizeof(buf))
				    : "-");
}

static void add_numbers(struct table *t, const struct usage *u, const struct row *row)
{
	const double byte_hours = MIN(row->memory_byte_seconds / 3600, 1e19);

	table_add(t, "%" PRIu64, row->jobs);
	table_add(t, "%s", human_usec(row->cpu_usec).s);
	table_add(t, "%s h", human_bytes((uint64_t)byte_hours).s);
	if (u->total.gpu_usec)
		table_add(t, "%s", human_usec(row->gpu_usec).s);
}

static int print_table(const struct usage *u)
{
	const char *columns[8] = {0};
	_cleanup_(table_freep) struct table *t = NULL;
	size_t keys = 0;

	if (u->query.period)
		columns[keys++] = "PERIOD";
	if (u->query.by_user)
		columns[keys++] = "USER";
	if (u->query.by_node)
		columns[keys++] = "NODE";
	columns[keys] = ">JOBS";
	columns[keys + 1] = ">CPU";
	columns[keys + 2] = ">MEMORY";
	columns[keys + 3] = u->total.gpu_usec ? ">GPU" : NULL;
	t = table_new(columns);
	for (size_t i = 0; t && i < u->count; i++) {
		add_keys(t, u, &u->rows[i]);
		add_numbers(t, u, &u->rows[i]);
	}
	if (t && u->count > 1) {
		for (size_t i = 0; i < keys; i++)
			table_add(t, "%s", i ? "" : "total");
		add_numbers(t, u, &u->total);
	}
	if (u->overshoots)
		ctl_warn("older use is kept only by day or month, so these sums cover more time "
			 "than you asked for");
	return ctl_table_print(t);
}

int ctl_show_usage(struct ctl *ctl)
{
	_cleanup_(usage_done) struct usage u = {.query = MOSIX__USAGE_QUERY__INIT,
						.missing = json_array()};
	int status;

	if (ctl->now)
		return ctl_show_holdings(ctl);
	status = parse_query(ctl, &u.query);
	if (!status)
		status = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &u.nodes);
	for (size_t i = 0; !status && i < u.nodes->n_nodes; i++)
		status = ask_home(ctl, &u, u.nodes->nodes[i]);
	if (status)
		return status;
	merge_rows(&u);
	status = ctl->json ? print_json(&u) : print_table(&u);
	return json_array_size(u.missing) ? CTL_FAILED : status;
}
