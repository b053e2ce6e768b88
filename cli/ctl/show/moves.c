/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl moves: asks each home for the latest moves of its jobs, and prints the newest ones. */
#include <errno.h>
#include <time.h>

#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/show/commands.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/message.h"
#include "common/number.h"

#define COUNT_DEFAULT 64
#define COUNT_MAX 1000

static int compare_newest_first(const void *a, const void *b)
{
	const uint64_t x = (*(Mosix__MoveRow *const *)a)->at_ms;
	const uint64_t y = (*(Mosix__MoveRow *const *)b)->at_ms;

	return (x < y) - (x > y);
}

/* Moves the rows of @from to @all, keeps the newest, and makes @q ask only for newer ones. */
static int merge(Mosix__Reply *all, Mosix__Reply *from, Mosix__Request *q)
{
	if (!from->n_moves)
		return 0;
	if (ARRAY_RESERVE(all->moves, ARRAY_NO_CAPACITY, all->n_moves + from->n_moves) < 0)
		return ctl_error("out of memory");
	for (size_t i = 0; i < from->n_moves; i++)
		all->moves[all->n_moves++] = from->moves[i];
	from->n_moves = 0;
	qsort(all->moves, all->n_moves, sizeof(Mosix__MoveRow *), compare_newest_first);
	while (all->n_moves > q->value)
		msg_free(all->moves[--all->n_moves]);
	q->has_after_ms = all->n_moves == q->value;
	q->after_ms = all->moves[all->n_moves - 1]->at_ms;
	return 0;
}

/* Adds the moves to @all, which is a reply to OP_NODES. */
static int ask_homes(struct ctl *ctl, Mosix__Request q, Mosix__Reply *all, json_t *missing)
{
	bool has_home = false;
	char number[16];

	q.node = number;
	for (size_t i = 0; i < all->n_nodes; i++) {
		_cleanup_(msg_freep) Mosix__Reply *m = NULL;
		const Mosix__NodeRow *n = all->nodes[i];
		struct err e;
		int r;

		if (q.job && n->node != jobid_home(q.job))
			continue;
		has_home = true;
		if (!node_can_answer(n)) {
			ctl_note_missing(missing, n, "it cannot be reached");
			continue;
		}
		snprintf(number, sizeof(number), "%u", n->node);
		r = client_ask(ctl->chan, &q, NULL, NULL, &m, &e);
		if (r == -ECONNRESET)
			return ctl_fail(CTL_FAILED, &e);
		if (r < 0)
			ctl_note_missing(missing, n, e.text);
		else if (merge(all, m, &q))
			return CTL_FAILED;
	}
	return has_home ? 0 : ctl_error("there is no job %s", jobid_str(q.job).s);
}

static void put_unless_zero(json_t *o, const char *key, uint64_t value)
{
	json_object_set_new(o, key, value ? json_integer((json_int_t)value) : json_null());
}

static int print_json(const Mosix__Reply *all, json_t *missing)
{
	json_t *rows = json_array();
	char user[64];

	for (size_t i = all->n_moves; i > 0; i--) {
		const Mosix__MoveRow *row = all->moves[i - 1];
		json_t *o = json_object();

		json_object_set_new(o, "job", json_string(jobid_str(row->job).s));
		json_object_set_new(o, "name", ctl_json_str(row->name));
		ctl_json_put_uint(o, "uid", row->uid);
		json_object_set_new(o, "user",
				    ctl_json_str(user_name(row->uid, user, sizeof(user))));
		ctl_json_put_uint(o, "at_ms", row->at_ms);
		ctl_json_put_uint(o, "from", row->from);
		ctl_json_put_uint(o, "to", row->to);
		json_object_set_new(o, "reason", ctl_json_str(row->reason));
		json_object_set_new(o, "text", ctl_json_str(row->text));
		put_unless_zero(o, "downtime_usec", row->downtime_usec);
		put_unless_zero(o, "total_usec", row->total_usec);
		put_unless_zero(o, "bytes", row->bytes);
		json_array_append_new(rows, o);
	}
	return ctl_json_print(json_pack("{s:o, s:O}", "moves", rows, "missing", missing));
}

static void add_node(struct table *t, const Mosix__Reply *nodes, uint32_t node)
{
	char buf[16];

	table_add(t, "%s", node ? client_node_name(nodes, node, buf, sizeof(buf)) : "-");
}

static int print_table(const Mosix__Reply *all)
{
	static const char *const columns[] = {"TIME",  "JOB",    "FROM", "TO", ">DOWNTIME",
					      ">SENT", "REASON", "NAME", NULL};
	_cleanup_(table_freep) struct table *t = table_new(columns);

	for (size_t i = all->n_moves; t && i > 0; i--) {
		const Mosix__MoveRow *row = all->moves[i - 1];

		table_add(t, "%s", human_date(row->at_ms / 1000).s);
		table_add(t, "%s", jobid_str(row->job).s);
		add_node(t, all, row->from);
		add_node(t, all, row->to);
		table_add(t, "%s", row->downtime_usec ? human_usec(row->downtime_usec).s : "-");
		table_add(t, "%s", row->bytes ? human_bytes(row->bytes).s : "-");
		table_add(t, "%s", row->reason ? row->reason : "-");
		table_add(t, "%s", row->name ? row->name : "");
	}
	return ctl_table_print(t);
}

int ctl_moves(struct ctl *ctl)
{
	const int64_t count = ctl->last ? number_parse(ctl->last, 1, COUNT_MAX) : COUNT_DEFAULT;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_MOVES);
	_cleanup_(msg_freep) Mosix__Reply *all = NULL;
	json_auto_t *missing = json_array();
	int r;

	if (count < 0)
		return ctl_usage("--last needs a number from 1 to %d, not '%s'", COUNT_MAX,
				 ctl->last);
	if (ctl->argc > 1 || (ctl->argc && jobid_parse(ctl->argv[0], &q.job) < 0))
		return ctl_usage("moves takes at most one job number, like 1.17");
	q.has_job = q.has_all = q.has_value = true;
	q.all = ctl->all || q.job; /* root may name any user's job */
	q.value = (uint32_t)count;
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &all);
	if (!r)
		r = ask_homes(ctl, q, all, missing);
	if (!r)
		r = ctl->json ? print_json(all, missing) : print_table(all);
	return r || !json_array_size(missing) ? r : CTL_FAILED;
}
