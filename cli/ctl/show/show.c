/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mosixctl status, nodes, metrics and ps: fetch the state of nodes and jobs from mosixd, and print
 * it as text or JSON.
 */
#include <string.h>
#include <unistd.h>

#include "cli/base/human.h"
#include "cli/base/node_list.h"
#include "cli/base/table.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/core/requests.h"
#include "cli/ctl/rows/cluster_jobs.h"
#include "cli/ctl/rows/ended_jobs.h"
#include "cli/ctl/rows/job_choice.h"
#include "cli/ctl/rows/job_fields.h"
#include "cli/ctl/rows/job_tree.h"
#include "cli/ctl/rows/jobs_json.h"
#include "cli/ctl/rows/node_fields.h"
#include "cli/ctl/screen/commands.h"
#include "cli/ctl/show/commands.h"
#include "common/cleanup.h"
#include "common/net/message.h"

static const char *text_of(const char *text)
{
	return text ? text : "";
}

/* Formats a criu version: 40201 becomes "4.2.1". */
static const char *criu_text(uint32_t version, char *buf, size_t size)
{
	if (!version)
		return "-";
	snprintf(buf, size, "%u.%u.%u", version / 10000, version / 100 % 100, version % 100);
	return buf;
}

static void put(json_t *o, const char *key, json_t *value)
{
	json_object_set_new(o, key, value);
}

static json_t *flags_json(uint32_t flags)
{
	json_t *list = json_array();
	const char *name;

	for (unsigned int bit = 0; (name = node_flag_name(bit)); bit++)
		if (flags & 1u << bit)
			json_array_append_new(list, json_string(name));
	return list;
}

static json_t *samples_json(const int32_t *samples, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list,
				      samples[i] < 0 ? json_null() : json_integer(samples[i]));
	return list;
}

static json_t *history_json(const Mosix__LoadHistory *h)
{
	json_t *o = json_object();

	ctl_json_put_uint(o, "step_ms", h->step_ms);
	put(o, "runnable", samples_json(h->runnable, h->n_runnable));
	put(o, "memory_used_mib", samples_json(h->memory_used_mib, h->n_memory_used_mib));
	return o;
}

static json_t *gpus_json(const Mosix__NodeInfo *info)
{
	json_t *list = json_array();

	for (size_t i = 0; i < info->n_gpus; i++)
		json_array_append_new(
			list, json_pack("{so}", "model", ctl_json_str(info->gpus[i]->model)));
	return list;
}

static json_t *node_json(const Mosix__NodeRow *row)
{
	const Mosix__NodeInfo *info = node_info_of(row);
	const Mosix__Load *load = node_load_of(row);
	json_t *o = json_object();
	char criu[24];

	ctl_json_put_uint(o, "node", row->node);
	put(o, "name", ctl_json_str(row->name));
	put(o, "address", ctl_json_str(row->address));
	put(o, "self", json_boolean(row->self));
	put(o, "up", json_boolean(row->up));
	put(o, "state", ctl_json_str(node_state_text(row)));
	ctl_json_put_uint(o, "incarnation", row->incarnation);
	put(o, "age_ms", row->has_age_ms ? json_integer(row->age_ms) : json_null());
	put(o, "problem", ctl_json_str(row->problem));
	put(o, "flags", flags_json(load->flags));
	ctl_json_put_uint(o, "load", load->load);
	ctl_json_put_uint(o, "runnable", load->runnable);
	ctl_json_put_uint(o, "speed", load->speed);
	ctl_json_put_uint(o, "cpus", info->cpus);
	ctl_json_put_uint(o, "cpus_usable", node_cpus(row));
	ctl_json_put_uint(o, "memory_bytes", info->memory);
	ctl_json_put_uint(o, "memory_usable_bytes", node_memory(row));
	ctl_json_put_uint(o, "memory_free_bytes", load->memory_free);
	ctl_json_put_uint(o, "jobs", load->jobs);
	ctl_json_put_uint(o, "guests", load->guests);
	ctl_json_put_uint(o, "waiting", load->waiting);
	ctl_json_put_uint(o, "parked", load->parked);
	put(o, "gpus", gpus_json(info));
	put(o, "gpus_free", load->has_gpus_free ? json_integer(load->gpus_free) : json_null());
	put(o, "kernel", ctl_json_str(info->kernel));
	put(o, "criu", ctl_json_str(criu_text(info->criu_version, criu, sizeof(criu))));
	put(o, "version", ctl_json_str(node_version_of(row)));
	if (row->history)
		put(o, "history", history_json(row->history));
	return o;
}

static json_t *with_cpu_kind(json_t *o, const struct cpu_kinds *kinds, unsigned int kind)
{
	json_t *others = json_array();

	for (unsigned int to = 1; to <= kinds->count; to++)
		if (cpu_kinds_lead(kinds, kind, to))
			json_array_append_new(others, json_integer(to));
	put(o, "cpu_kind", kind ? json_integer(kind) : json_null());
	put(o, "cpu_moves_to", others);
	return o;
}

static json_t *nodes_json(const Mosix__Reply *m)
{
	json_t *o = json_object(), *rows = json_array();
	struct cpu_kinds kinds;

	cpu_kinds_find(m, &kinds);
	for (size_t i = 0; i < m->n_nodes; i++)
		json_array_append_new(rows, with_cpu_kind(node_json(m->nodes[i]), &kinds,
							  cpu_kinds_of(&kinds, m->nodes[i])));
	put(o, "nodes", rows);
	return o;
}

static void print_cpu_kind(const Mosix__Reply *m, const struct cpu_kinds *kinds, unsigned int kind)
{
	unsigned int named = 0, others = 0;

	printf("CPU kind %u:", kind);
	for (size_t i = 0; i < m->n_nodes; i++) {
		_cleanup_free_ char *name = NULL;
		char number[16];

		if (cpu_kinds_of(kinds, m->nodes[i]) != kind)
			continue;
		name = human_safe(client_node_name(m, m->nodes[i]->node, number, sizeof(number)));
		printf("%s %s", named++ ? "," : "", text_of(name));
	}
	for (unsigned int to = 1; to <= kinds->count; to++)
		if (cpu_kinds_lead(kinds, kind, to))
			printf("%s %u", others++ ? "," : "; jobs can move on to kind", to);
	puts(others ? ", but not back" : "; jobs can move to no other kind");
}

static void print_cpu_kinds(const Mosix__Reply *m)
{
	struct cpu_kinds kinds;

	cpu_kinds_find(m, &kinds);
	if (kinds.count < 2)
		return;
	putchar('\n');
	for (unsigned int kind = 1; kind <= kinds.count; kind++)
		print_cpu_kind(m, &kinds, kind);
}

/* Prints a line like "GPUs of n2: 2 x NVIDIA A100, 1 x NVIDIA T4". */
static void print_gpus(const Mosix__Reply *m, const Mosix__NodeRow *row)
{
	const Mosix__NodeInfo *info = node_info_of(row);
	char number[16];
	_cleanup_free_ char *name =
		human_safe(client_node_name(m, row->node, number, sizeof(number)));

	printf("GPUs of %s:", text_of(name));
	for (size_t first = 0, end = 0; first < info->n_gpus; first = end) {
		_cleanup_free_ char *model = human_safe(info->gpus[first]->model);

		while (end < info->n_gpus &&
		       !strcmp(info->gpus[end]->model, info->gpus[first]->model))
			end++;
		printf("%s %zu x %s", first ? "," : "", end - first, text_of(model));
	}
	putchar('\n');
}

static void print_all_gpus(const Mosix__Reply *m)
{
	bool is_first = true;

	for (size_t i = 0; i < m->n_nodes; i++) {
		if (!node_info_of(m->nodes[i])->n_gpus)
			continue;
		if (is_first)
			putchar('\n');
		is_first = false;
		print_gpus(m, m->nodes[i]);
	}
}

/*
 * Prints @t, after dropping columns as table_fit() does with @spare and @room. If @spare is NULL,
 * all columns stay.
 */
static int print_table(struct table *t, const char *const spare[], size_t room)
{
	if (t && spare)
		table_fit(t, spare, 0, ctl_width(), room);
	return ctl_table_print(t);
}

static int print_nodes(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	_cleanup_(table_freep) struct table *t = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_NODES);
	const bool is_long = ctl->wide || isatty(STDOUT_FILENO);
	int r;

	q.has_history = q.history = ctl->history;
	r = ctl_ask(ctl, &q, NULL, NULL, &m);
	if (r)
		return r;
	if (ctl->json)
		return ctl_json_print(nodes_json(m));
	/* Scripts rely on these columns. */
	t = node_table(m, is_long);
	r = print_table(t, node_spare_columns(m), NODE_NOTES_ROOM);
	if (r != 0 || !is_long)
		return r;
	print_cpu_kinds(m);
	print_all_gpus(m);
	return 0;
}

int ctl_nodes(struct ctl *ctl)
{
	if (ctl->history && !ctl->json)
		return ctl_usage("--history needs --json; mosixctl web draws it");
	if (ctl->watch)
		return ctl_watch_nodes(ctl, print_nodes);
	if (ctl->argc)
		return ctl_usage("nodes takes no argument");
	return print_nodes(ctl);
}

static size_t nodes_up(const Mosix__Reply *m)
{
	size_t n = 0;

	for (size_t i = 0; i < m->n_nodes; i++)
		n += m->nodes[i]->up ? 1 : 0;
	return n;
}

static json_t *status_json(const Mosix__Reply *status, const Mosix__Reply *nodes)
{
	const Mosix__NodeRow *self = node_find_self(nodes);
	json_t *o = json_object();

	put(o, "version", ctl_json_str(status->version));
	ctl_json_put_uint(o, "uptime_s", status->uptime);
	ctl_json_put_uint(o, "nodes", nodes->n_nodes);
	ctl_json_put_uint(o, "nodes_up", nodes_up(nodes));
	put(o, "self", self ? node_json(self) : json_null());
	return o;
}

static void print_self(const Mosix__NodeRow *row)
{
	_cleanup_free_ char *name = human_safe(row->name), *kernel = NULL, *notes = NULL;
	const Mosix__NodeInfo *info = node_info_of(row);
	const Mosix__Load *load = node_load_of(row);
	char criu[24], text[256];

	kernel = human_safe(info->kernel);
	notes = human_safe(node_notes(row, text, sizeof(text)));
	printf("Node:     %u (%s)\n", row->node, text_of(name));
	printf("Kernel:   %s, criu %s\n", text_of(kernel),
	       criu_text(info->criu_version, criu, sizeof(criu)));
	printf("CPUs:     %s, speed %.2f, load %u.%02u\n", human_thousandths(node_cpus(row)).s,
	       load->speed / 10000.0, load->load / 100, load->load % 100);
	printf("Memory:   %s, %s free\n", human_bytes(node_memory(row)).s,
	       human_bytes(load->memory_free).s);
	printf("Jobs:     %u of this node, %s\n", load->jobs, human_count(load->guests, "guest").s);
	if (load->waiting || load->parked)
		printf("Queue:    %u waiting, %u parked\n", load->waiting, load->parked);
	if (notes && *notes)
		printf("Notes:    %s\n", notes);
}

int ctl_status(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *status = NULL;
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	_cleanup_free_ char *version = NULL;
	int r;

	if (ctl->argc)
		return ctl_usage("status takes no argument");
	r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_STATUS, &status);
	if (!r)
		r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);
	if (r)
		return r;
	if (ctl->json)
		return ctl_json_print(status_json(status, nodes));
	version = human_safe(status->version);
	printf("mosixd:   %s, up %s\n", text_of(version),
	       status->uptime && status->uptime < UINT64_MAX / 1000000
		       ? human_usec(status->uptime * 1000000).s
		       : "0 s");
	if (node_find_self(nodes))
		print_self(node_find_self(nodes));
	printf("Cluster:  %s, %zu up\n", human_count(nodes->n_nodes, "node").s, nodes_up(nodes));
	return CTL_OK;
}

/* OpenMetrics ends with this line. In the Prometheus format it is a comment, which scripts expect.
 */
#define METRICS_END "# EOF\n"

int ctl_metrics(struct ctl *ctl)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	Mosix__Request q = client_request(MOSIX__REQUEST_OP__OP_METRICS);
	int r;

	if (ctl->argc)
		return ctl_usage("metrics takes no argument");
	q.has_openmetrics = true;
	q.openmetrics = ctl->openmetrics;
	r = ctl_ask(ctl, &q, NULL, NULL, &m);
	if (r)
		return r;
	printf("%s%s", text_of(m->metrics), ctl->openmetrics ? "" : METRICS_END);
	return CTL_OK;
}

static int print_jobs(struct ctl *ctl, const struct job_fields *f, const Mosix__Reply *m)
{
	_cleanup_(msg_freep) Mosix__Reply *nodes = NULL;
	_cleanup_(table_freep) struct table *t = NULL;
	const char *spare[JOB_FIELDS_MAX + 1];
	struct job_fields shown = *f;
	int r = ctl_ask_op(ctl, MOSIX__REQUEST_OP__OP_NODES, &nodes);

	if (r)
		return r;
	if (!ctl->fields)
		job_fields_add_network(&shown, m);
	t = job_table(&shown, m, nodes);
	job_spare_columns(ctl->sort, spare);
	return print_table(t, ctl->fields || ctl->wide ? NULL : spare, JOB_COMMAND_ROOM);
}

/* Lists the jobs of the whole cluster, or only those of this node if @missing is NULL. */
static int list_jobs(struct ctl *ctl, const struct job_fields *f, json_t *missing)
{
	_cleanup_(msg_freep) Mosix__Reply *m = NULL;
	const Mosix__Request q = job_choice_request(ctl);
	struct err e;
	int r;

	r = missing ? ctl_cluster_jobs(ctl, &q, missing, &m) : ctl_ask_jobs(ctl, &q, &m);
	if (!r)
		r = job_choice_filter_named(ctl, m);
	if (r)
		return r;
	if (ctl->sort)
		job_rows_sort(m->jobs, m->n_jobs, ctl->sort, &e);
	job_tree_arrange(m->jobs, m->n_jobs);
	r = ctl->json ? jobs_json_print(m, missing, ctl->queued) : print_jobs(ctl, f, m);
	return r ? r : ctl_list_status(ctl, m, missing);
}

int ctl_ps(struct ctl *ctl)
{
	json_t *missing;
	struct job_fields f;
	struct err e = {0};
	int r;

	if (ctl_max_waiting(ctl) < 0)
		return ctl_usage("--max-waiting needs a number, not '%s'", ctl->queued);
	if (ctl->ended)
		return ctl_ps_ended(ctl);
	if (job_fields_parse(ctl->fields ? ctl->fields
			     : ctl->wide ? JOB_FIELDS_LONG
					 : JOB_FIELDS_SHORT,
			     &f, &e) < 0 ||
	    (ctl->sort && job_rows_sort(NULL, 0, ctl->sort, &e) < 0))
		return ctl_usage("%s", e.text);
	missing = ctl->cluster ? json_array() : NULL;
	r = list_jobs(ctl, &f, missing);
	json_decref(missing);
	return r;
}
