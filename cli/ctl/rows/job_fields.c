/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Formats and sorts the columns of job tables; see job_fields.h. */
#include "cli/ctl/rows/job_fields.h"

#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "cli/base/daemon_client.h"
#include "cli/base/human.h"
#include "cli/base/table.h"
#include "cli/base/task_list.h"
#include "cli/base/waiting_jobs.h"
#include "common/array.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/job_address.h"
#include "common/net/published_port.h"

#define PORTS_SHOWN 4 /* --json has them all */
#define AFTER_SHOWN 4 /* likewise */

struct job_field {
	const char *name;
	const char *header; /* a leading '>' aligns the column right */
	void (*add)(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes);
	double (*number)(const Mosix__JobRow *row);    /* numeric sort key, or NULL */
	const char *(*text)(const Mosix__JobRow *row); /* text sort key, or NULL */
};

static const char *text_of(const char *text)
{
	return text ? text : "";
}

const char *user_name(uint32_t uid, char *buf, size_t size)
{
	static uint32_t known_uid;
	static char known[64];
	const struct passwd *pw;

	if (!known[0] || known_uid != uid) {
		pw = getpwuid(uid);
		if (pw)
			snprintf(known, sizeof(known), "%s", pw->pw_name);
		else
			snprintf(known, sizeof(known), "%u", uid);
		known_uid = uid;
	}
	snprintf(buf, size, "%s", known);
	return buf;
}

const Mosix__QueueOptions *job_queue_of(const Mosix__JobRow *row)
{
	static const Mosix__QueueOptions none = MOSIX__QUEUE_OPTIONS__INIT;

	return row->queue ? row->queue : &none;
}

uint32_t job_cpus(const Mosix__JobRow *row)
{
	if (!row->queue)
		return 0;
	return row->queue->cpus ? row->queue->cpus : 1;
}

uint32_t job_tries(const Mosix__JobRow *row)
{
	return job_queue_of(row)->tries + !job_is_waiting(row);
}

uint32_t job_waiting_tasks(const Mosix__JobRow *row)
{
	const Mosix__TaskArray *a = row->queue->array;
	const uint32_t count = task_ranges_count(task_list_ranges(a));

	return count - MIN(count, a->ended + row->children);
}

static void array_state_text(const Mosix__JobRow *row, char *buf, size_t size)
{
	const uint32_t failed = row->queue->array->failed;
	char failures[24] = "";

	if (failed)
		snprintf(failures, sizeof(failures), ", %u failed", failed);
	snprintf(buf, size, "array: %u running, %u waiting%s%s", row->children,
		 job_waiting_tasks(row), failures, row->frozen ? ", frozen" : "");
}

const char *job_state_text(const Mosix__JobRow *row, char *buf, size_t size)
{
	const char *state = text_of(row->state);

	if (job_queue_of(row)->array) {
		array_state_text(row, buf, size);
		return buf;
	}
	snprintf(buf, size, "%s%s%s%s", state,
		 row->frozen && strcmp(state, "frozen") != 0 ? ", frozen" : "",
		 row->lock ? ", locked" : "", row->save_problem ? ", unsaved" : "");
	return buf;
}

/* ------------------------------------------------------------------ cell contents */

static double percent_memory(const Mosix__JobRow *row)
{
	return row->memory_total ? 100.0 * (double)row->rss / (double)row->memory_total : 0;
}

static double elapsed(const Mosix__JobRow *row)
{
	time_t now = time(NULL);

	return row->started && (uint64_t)now > row->started ? (double)((uint64_t)now - row->started)
							    : 0;
}

static void add_job(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", jobid_str(row->job).s);
}

static void add_pid(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	if (row->pid)
		table_add(t, "%d", row->pid);
	else
		table_add(t, "-");
}

static void add_user(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	char buf[64];

	table_add(t, "%s", user_name(row->uid, buf, sizeof(buf)));
}

static void add_name(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", text_of(row->name));
}

static void add_command(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s%s", row->parent ? "\\_ " : "", text_of(row->command));
}

static void add_parent(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->parent ? jobid_str(row->parent).s : "-");
}

static void add_children(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	if (row->spread)
		table_add(t, "%u", row->children);
	else
		table_add(t, "-");
}

static void add_node_number(struct table *t, uint32_t node, const Mosix__Reply *nodes)
{
	char buf[16];

	table_add(t, "%s", node ? client_node_name(nodes, node, buf, sizeof(buf)) : "-");
}

static void add_home(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_node_number(t, row->home, nodes);
}

static void add_start(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_node_number(t, row->start_node, nodes);
}

static void add_node(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_node_number(t, row->node, nodes);
}

static void add_state(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	char buf[64];

	table_add(t, "%s", job_state_text(row, buf, sizeof(buf)));
}

static void add_cpu(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", human_usec(row->cpu_usec).s);
}

static void add_elapsed(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", human_usec((uint64_t)(elapsed(row) * 1e6)).s);
}

static void add_pcpu(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%u.%u", row->used / 10, row->used % 10);
}

static void add_pmem(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%.1f", percent_memory(row));
}

static void add_rss(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", human_bytes(row->rss).s);
}

static void add_demand(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%u.%02u", row->demand / 1000, row->demand % 1000 / 10);
}

static void add_procs(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%u", row->processes);
}

static void add_net(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", human_bytes(row->net_bytes).s);
}

static void add_netrate(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", human_bytes(row->net_rate).s);
}

static void add_moves(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%u", row->moves);
}

static void add_cwd(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%.*s", (int)(row->has_cwd && row->cwd.len < 4096 ? row->cwd.len : 0),
		  row->has_cwd ? (const char *)row->cwd.data : "");
}

static void add_address(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->network ? job_address_text(row->network->address, AF_INET).s : "-");
}

static void add_ports(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	const size_t count = row->network ? row->network->n_ports : 0;
	char text[(PORTS_SHOWN + 1) * sizeof(struct port_text)] = "-";
	size_t len = 0;

	for (size_t i = 0; i < count && i < PORTS_SHOWN; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i ? "," : "",
					published_port_text(row->network->ports[i]).s);
	if (count > PORTS_SHOWN)
		snprintf(text + len, sizeof(text) - len, ",+%zu", count - PORTS_SHOWN);
	table_add(t, "%s", text);
}

static void add_weight(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	if (row->has_weight)
		table_add(t, "%u", row->weight);
	else
		table_add(t, "-");
}

static void add_if_queued(struct table *t, const Mosix__JobRow *row, long long number)
{
	if (row->queue)
		table_add(t, "%lld", number);
	else
		table_add(t, "-");
}

static void add_priority(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_if_queued(t, row, job_queue_of(row)->priority);
}

static void add_cpus(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_if_queued(t, row, job_cpus(row));
}

static void add_tries(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_if_queued(t, row, job_tries(row));
}

static void add_declared(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->memory_hint ? human_bytes(row->memory_hint).s : "-");
}

static void add_limit(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s",
		  row->time_limit ? human_usec(row->time_limit * UINT64_C(1000000)).s : "-");
}

static void add_submitted(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->queue ? human_date(row->queue->submitted_ms / 1000).s : "-");
}

static void add_saved(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->has_saved ? human_date(row->saved).s : "-");
}

static void add_unsaved(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->save_problem ? row->save_problem : "-");
}

static void add_why(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	table_add(t, "%s", row->waits_for ? row->waits_for : "-");
}

static void add_gpus(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	add_if_queued(t, row, job_queue_of(row)->gpus);
}

static void add_index(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	if (job_queue_of(row)->array_job)
		table_add(t, "%u", row->queue->task_index);
	else
		table_add(t, "-");
}

static void add_after(struct table *t, const Mosix__JobRow *row, const Mosix__Reply *nodes)
{
	const Mosix__QueueOptions *q = job_queue_of(row);
	char text[(AFTER_SHOWN + 1) * JOBID_TEXT_MAX] = "-";
	size_t len = 0;

	for (size_t i = 0; i < q->n_after && i < AFTER_SHOWN; i++)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i ? "," : "",
					jobid_str(q->after[i]).s);
	table_add(t, "%s%s", text, q->n_after > AFTER_SHOWN ? ",..." : "");
}

/* ------------------------------------------------------------------ sort keys */

/* clang-format off */
static double by_job(const Mosix__JobRow *row) { return (double)row->job; }
static double by_pid(const Mosix__JobRow *row) { return row->pid; }
static double by_user(const Mosix__JobRow *row) { return row->uid; }
static double by_home(const Mosix__JobRow *row) { return row->home; }
static double by_start(const Mosix__JobRow *row) { return row->start_node; }
static double by_node(const Mosix__JobRow *row) { return row->node; }
static double by_cpu(const Mosix__JobRow *row) { return (double)row->cpu_usec; }
static double by_pcpu(const Mosix__JobRow *row) { return row->used; }
static double by_rss(const Mosix__JobRow *row) { return (double)row->rss; }
static double by_demand(const Mosix__JobRow *row) { return row->demand; }
static double by_procs(const Mosix__JobRow *row) { return row->processes; }
static double by_net(const Mosix__JobRow *row) { return (double)row->net_bytes; }
static double by_netrate(const Mosix__JobRow *row) { return (double)row->net_rate; }
static double by_moves(const Mosix__JobRow *row) { return row->moves; }
static double by_address(const Mosix__JobRow *row) { return row->network ? row->network->address : 0; }
static double by_weight(const Mosix__JobRow *row) { return row->weight; }
static double by_parent(const Mosix__JobRow *row) { return (double)row->parent; }
static double by_children(const Mosix__JobRow *row) { return row->children; }
static double by_priority(const Mosix__JobRow *row) { return job_queue_of(row)->priority; }
static double by_cpus(const Mosix__JobRow *row) { return job_cpus(row); }
static double by_tries(const Mosix__JobRow *row) { return job_tries(row); }
static double by_declared(const Mosix__JobRow *row) { return (double)row->memory_hint; }
static double by_limit(const Mosix__JobRow *row) { return row->time_limit; }
static double by_submitted(const Mosix__JobRow *row) { return (double)job_queue_of(row)->submitted_ms; }
static double by_saved(const Mosix__JobRow *row) { return (double)row->saved; }
static double by_gpus(const Mosix__JobRow *row) { return job_queue_of(row)->gpus; }
static double by_index(const Mosix__JobRow *row) { return job_queue_of(row)->task_index; }
static const char *by_why(const Mosix__JobRow *row) { return text_of(row->waits_for); }
static const char *by_name(const Mosix__JobRow *row) { return text_of(row->name); }
static const char *by_command(const Mosix__JobRow *row) { return text_of(row->command); }
static const char *by_state(const Mosix__JobRow *row) { return text_of(row->state); }
/* clang-format on */

static const struct job_field fields[] = {
	{"job", ">JOB", add_job, by_job, NULL},
	{"pid", ">PID", add_pid, by_pid, NULL},
	{"user", "USER", add_user, by_user, NULL},
	{"name", "NAME", add_name, NULL, by_name},
	{"home", "HOME", add_home, by_home, NULL},
	{"start", "START", add_start, by_start, NULL},
	{"node", "NODE", add_node, by_node, NULL},
	{"state", "STATE", add_state, NULL, by_state},
	{"pcpu", ">%CPU", add_pcpu, by_pcpu, NULL},
	{"pmem", ">%MEM", add_pmem, percent_memory, NULL},
	{"rss", ">MEMORY", add_rss, by_rss, NULL},
	{"demand", ">DEMAND", add_demand, by_demand, NULL},
	{"procs", ">PROCS", add_procs, by_procs, NULL},
	{"cpu", ">CPU", add_cpu, by_cpu, NULL},
	{"elapsed", ">ELAPSED", add_elapsed, elapsed, NULL},
	{"net", ">NET", add_net, by_net, NULL},
	{"netrate", ">NET/S", add_netrate, by_netrate, NULL},
	{"address", "ADDRESS", add_address, by_address, NULL},
	{"ports", "PORTS", add_ports, NULL, NULL},
	{"weight", ">WEIGHT", add_weight, by_weight, NULL},
	{"moves", ">MOVES", add_moves, by_moves, NULL},
	{"parent", ">PARENT", add_parent, by_parent, NULL},
	{"children", ">CHILDREN", add_children, by_children, NULL},
	{"priority", ">PRIORITY", add_priority, by_priority, NULL},
	{"cpus", ">CPUS", add_cpus, by_cpus, NULL},
	{"declared", ">DECLARED", add_declared, by_declared, NULL},
	{"limit", ">LIMIT", add_limit, by_limit, NULL},
	{"gpus", ">GPUS", add_gpus, by_gpus, NULL},
	{"index", ">INDEX", add_index, by_index, NULL},
	{"why", "WHY", add_why, NULL, by_why},
	{"tries", ">TRIES", add_tries, by_tries, NULL},
	{"submitted", ">SUBMITTED", add_submitted, by_submitted, NULL},
	{"after", "AFTER", add_after, NULL, NULL},
	{"saved", ">SAVED", add_saved, by_saved, NULL},
	{"unsaved", "UNSAVED", add_unsaved, NULL, NULL},
	{"cwd", "DIRECTORY", add_cwd, NULL, NULL},
	{"command", "COMMAND", add_command, NULL, by_command},
};

#define FIELDS ARRAY_SIZE(fields)

/* ------------------------------------------------------------------ selecting and sorting */

static const struct job_field *find_field(const char *name)
{
	for (size_t i = 0; i < FIELDS; i++)
		if (!strcmp(fields[i].name, name))
			return &fields[i];
	return NULL;
}

static int unknown_field(const char *name, struct err *e)
{
	char all[ERR_MAX] = "";

	for (size_t i = 0; i < FIELDS; i++) {
		strcat(all, i ? ", " : "");
		strcat(all, fields[i].name);
	}
	return err_set(e, -EINVAL, "there is no field '%.64s'; choose from %s", name, all);
}

int job_fields_parse(const char *text, struct job_fields *ret, struct err *e)
{
	_cleanup_free_ char *copy = strdup(text);
	struct job_fields f = {0};
	char *next = copy, *name;

	if (!copy)
		return err_sys(e, -ENOMEM, "cannot read the list of fields");
	while ((name = strsep(&next, ","))) {
		const struct job_field *field = find_field(name);

		if (!field)
			return unknown_field(name, e);
		if (f.count == JOB_FIELDS_MAX)
			return err_set(e, -EINVAL, "too many fields; at most %d can be shown",
				       JOB_FIELDS_MAX);
		f.columns[f.count] = field->header;
		f.list[f.count++] = field;
	}
	*ret = f;
	return 0;
}

void job_fields_add_network(struct job_fields *f, const Mosix__Reply *jobs)
{
	static const char *const names[] = {"address", "ports"};
	bool wanted[2] = {false};

	for (size_t i = 0; i < jobs->n_jobs; i++) {
		wanted[0] |= jobs->jobs[i]->network != NULL;
		wanted[1] |= jobs->jobs[i]->network && jobs->jobs[i]->network->n_ports;
	}
	for (size_t i = 0; i < 2 && wanted[i]; i++) {
		const struct job_field *field = find_field(names[i]);

		if (!field || f->count == JOB_FIELDS_MAX)
			return;
		f->list[f->count] = f->list[f->count - 1];
		f->columns[f->count] = f->columns[f->count - 1];
		f->list[f->count - 1] = field;
		f->columns[f->count - 1] = field->header;
		f->count++;
	}
}

struct order {
	const struct job_field *field;
	bool reverse;
};

static int compare_rows(const void *a, const void *b, void *order)
{
	const Mosix__JobRow *x = *(Mosix__JobRow *const *)a, *y = *(Mosix__JobRow *const *)b;
	const struct order *o = order;
	int r = 0;

	if (o->field->number) {
		double v = o->field->number(x), w = o->field->number(y);

		r = (v > w) - (v < w);
	} else if (o->field->text) {
		r = strcmp(o->field->text(x), o->field->text(y));
	}
	/* A long queue must not hide the jobs that sleep. */
	if (!r && job_is_waiting(x) != job_is_waiting(y))
		return job_is_waiting(x) ? 1 : -1;
	/* Break ties by job number, so that equal rows keep their order between updates. */
	if (!r)
		return (x->job > y->job) - (x->job < y->job);
	return o->reverse ? -r : r;
}

int job_rows_sort(Mosix__JobRow **rows, size_t count, const char *by, struct err *e)
{
	struct order o = {.reverse = by[0] == '-'};

	o.field = find_field(by + o.reverse);
	if (!o.field)
		return unknown_field(by + o.reverse, e);
	if (count)
		qsort_r(rows, count, sizeof(*rows), compare_rows, &o);
	return 0;
}

struct table *job_table(const struct job_fields *f, const Mosix__Reply *jobs,
			const Mosix__Reply *nodes)
{
	struct table *t = table_new(f->columns);

	for (size_t i = 0; t && i < jobs->n_jobs; i++)
		for (size_t k = 0; k < f->count; k++)
			f->list[k]->add(t, jobs->jobs[i], nodes);
	return t;
}

void job_spare_columns(const char *sort, const char *ret[JOB_FIELDS_MAX + 1])
{
	static const struct {
		const char *name, *header;
	} spare[] = {{"start", "START"}, {"demand", "DEMAND"}, {"pmem", "%MEM"},
		     {"moves", "MOVES"}, {"pid", "PID"},       {"address", "ADDRESS"},
		     {"cpu", "CPU"},     {"rss", "MEMORY"},    {"user", "USER"},
		     {"state", "STATE"}};
	size_t n = 0;

	for (size_t i = 0; i < ARRAY_SIZE(spare); i++)
		if (!sort || strcmp(sort + (*sort == '-'), spare[i].name) != 0)
			ret[n++] = spare[i].header;
	ret[n] = NULL;
}
