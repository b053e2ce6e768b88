/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mosixctl usage --now: asks each node how much of it each user holds. */
#include <errno.h>

#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/net/message.h"

struct listing {
	Mosix__Reply *nodes;
	struct table *table;
	json_t *rows, *missing;
};

static void listing_done(struct listing *l)
{
	msg_free(l->nodes);
	table_freep(&l->table);
	json_decref(l->rows);
	json_decref(l->missing);
}

static void add_row(struct listing *l, uint32_t node, const Mosix__Holding *h)
{
	const double cpus = (double)h->millicpus / 1000;
	char name[64], number[16];
	const char *user = user_name(h->uid, name, sizeof(name));
	json_t *o = json_object();

	table_add(l->table, "%s", client_node_name(l->nodes, node, number, sizeof(number)));
	table_add(l->table, "%s", user);
	table_add(l->table, "%u", h->jobs);
	table_add(l->table, "%.1f", cpus);
	table_add(l->table, "%s", human_bytes(h->memory_mib << 20).s);
	table_add(l->table, "%u", h->gpus);
	ctl_json_put_uint(o, "node", node);
	ctl_json_put_uint(o, "uid", h->uid);
	json_object_set_new(o, "user", ctl_json_str(user));
	ctl_json_put_uint(o, "jobs", h->jobs);
	json_object_set_new(o, "cpus", json_real(cpus));
	ctl_json_put_uint(o, "memory_bytes", h->memory_mib << 20);
	ctl_json_put_uint(o, "gpus", h->gpus);
	json_array_append_new(l->rows, o);
}

static int ask_node(struct ctl *ctl, struct listing *l, const Mosix__NodeRow *n)
{
	Mosix__UsageQuery query = MOSIX__USAGE_QUERY__INIT;
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	int status;

	query.has_now = query.now = true;
	status = ctl_ask_usage(ctl, &query, n, l->missing, &m);
	for (size_t i = 0; m && m->holdings && i < m->holdings->n_users; i++)
		add_row(l, n->node, m->holdings->users[i]);
	return status;
}

int ctl_show_holdings(struct ctl *ctl)
{
	static const char *const columns[] = {"NODE",    "USER",  ">JOBS", ">CPUS",
					      ">MEMORY", ">GPUS", NULL};
	_cleanup_(listing_done) struct listing l = {NULL, table_new(columns), json_array(),
						    json_array()};
	int status;

	if (ctl->argc || ctl->by || ctl->since || ctl->until)
		return ctl_usage("--now excludes arguments, --by, --since and --until");
	if (!l.table)
		return ctl_error("out of memory");
	status = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &l.nodes);
	for (size_t i = 0; !status && i < l.nodes->n_nodes; i++)
		status = ask_node(ctl, &l, l.nodes->nodes[i]);
	if (status)
		return status;
	status = ctl->json ? ctl_json_print(
				     json_pack("{sOsO}", "holdings", l.rows, "missing", l.missing))
			   : ctl_table_print(l.table);
	return json_array_size(l.missing) ? CTL_FAILED : status;
}
