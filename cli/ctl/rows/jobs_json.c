/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Prints the JSON of mosixctl ps. Jansson would need seconds and hundreds of MiB for a long queue,
 * so this file writes the plain values itself, in the same layout.
 */
#include "cli/ctl/rows/jobs_json.h"

#include <string.h>

#include "cli/base/task_list.h"
#include "cli/ctl/core/errors.h"
#include "cli/ctl/core/output.h"
#include "cli/ctl/rows/job_fields.h"
#include "common/cleanup.h"
#include "common/job_id.h"
#include "common/net/job_address.h"
#include "common/net/published_port.h"

#define INDENT "      "
#define KEY(name) ",\n" INDENT "\"" name "\": "

/* Each put_*() writes the text @before, and then a value. */
static void put_raw(const char *before, const char *value)
{
	fputs_unlocked(before, stdout);
	fputs_unlocked(value, stdout);
}

static void put_bool(const char *before, bool value)
{
	put_raw(before, value ? "true" : "false");
}

static void put_int(const char *before, int64_t value)
{
	uint64_t rest = value < 0 ? -(uint64_t)value : (uint64_t)value;
	char text[24] = "", *p = text + sizeof(text) - 1;

	do {
		*--p = (char)('0' + rest % 10);
		rest /= 10;
	} while (rest);
	if (value < 0)
		*--p = '-';
	put_raw(before, p);
}

static void put_int_or_null(const char *before, bool known, int64_t value)
{
	if (known)
		put_int(before, value);
	else
		put_raw(before, "null");
}

/* Frees @value. This and the following functions return false if out of memory. */
static bool put_json(const char *before, json_t *value, const char *indent)
{
	_cleanup_free_ char *text = ctl_json_text(value);

	fputs_unlocked(before, stdout);
	/* The text ends with a newline. */
	for (const char *p = text; p && p[1]; p++) {
		putchar_unlocked(*p);
		if (*p == '\n')
			fputs_unlocked(indent, stdout);
	}
	return text;
}

static bool put_string(const char *before, const char *text)
{
	for (const char *p = text; p && *p; p++)
		if (*p < ' ' || *p > '~' || *p == '"' || *p == '\\')
			return put_json(before, ctl_json_str(text), "");
	put_raw(before, "\"");
	put_raw(text ? text : "", "\"");
	return true;
}

static bool put_array(const char *before, json_t *array)
{
	if (!array || json_array_size(array))
		return put_json(before, array, INDENT);
	json_decref(array);
	put_raw(before, "[]");
	return true;
}

static json_t *port_json(const Mosix__PublishedPort *p)
{
	const struct port_text host = published_port_host_text(p);

	return json_pack("{s:s?, s:I, s:I, s:s}", "host_address", host.s[0] ? host.s : NULL,
			 "host_port", (json_int_t)p->host_port, "port", (json_int_t)p->port,
			 "protocol", p->udp ? "udp" : "tcp");
}

static bool put_network(const Mosix__JobNetwork *n)
{
	json_t *ports = json_array();

	for (size_t i = 0; n && i < n->n_ports; i++)
		json_array_append_new(ports, port_json(n->ports[i]));
	if (n)
		printf(KEY("address") "\"%s\"" KEY("address6") "\"%s\"",
		       job_address_text(n->address, AF_INET).s,
		       job_address_text(n->address, AF_INET6).s);
	else
		put_raw(KEY("address") "null" KEY("address6"), "null");
	return put_array(KEY("ports"), ports);
}

static void put_job_or_null(const char *before, uint64_t job)
{
	if (job)
		(void)put_string(before, jobid_str(job).s);
	else
		put_raw(before, "null");
}

static bool put_tasks(const Mosix__JobRow *row)
{
	const Mosix__QueueOptions *q = job_queue_of(row);

	put_job_or_null(KEY("task_of"), q->array_job);
	put_int_or_null(KEY("index"), q->array_job, q->task_index);
	if (!q->array) {
		put_raw(KEY("tasks"), "null");
		return true;
	}
	return put_json(KEY("tasks"),
			json_pack("{s:I, s:I, s:I, s:I, s:I}", "count",
				  (json_int_t)task_ranges_count(task_list_ranges(q->array)),
				  "running", (json_int_t)row->children, "waiting",
				  (json_int_t)job_waiting_tasks(row), "ended",
				  (json_int_t)q->array->ended, "failed",
				  (json_int_t)q->array->failed),
			INDENT);
}

static bool put_queue(const Mosix__JobRow *row)
{
	const Mosix__QueueOptions *q = job_queue_of(row);

	put_int_or_null(KEY("memory_declared_bytes"), row->memory_hint, (int64_t)row->memory_hint);
	put_int_or_null(KEY("time_limit_s"), row->time_limit, row->time_limit);
	put_int_or_null(KEY("cpus"), row->queue, job_cpus(row));
	put_int_or_null(KEY("priority"), row->queue, q->priority);
	put_int_or_null(KEY("tries"), row->queue, job_tries(row));
	put_int_or_null(KEY("retries"), row->queue, q->retries);
	put_int_or_null(KEY("submitted"), row->queue, (int64_t)(q->submitted_ms / 1000));
	if (!row->waits_for)
		put_raw(KEY("why"), "null");
	else if (!put_string(KEY("why"), row->waits_for))
		return false;
	put_int(KEY("gpus"), q->gpus);
	put_int(KEY("nodes"), q->nodes ? q->nodes : 1);
	put_job_or_null(KEY("part_of"), q->leader);
	return put_tasks(row) && put_array(KEY("after"), ctl_json_jobs(q->after, q->n_after));
}

static void put_figures(const Mosix__JobRow *row)
{
	put_int(KEY("cpu_usec"), (int64_t)row->cpu_usec);
	put_int(KEY("rss_bytes"), (int64_t)row->rss);
	put_int(KEY("moves"), row->moves);
	put_int(KEY("started"), (int64_t)row->started);
	put_bool(KEY("lock"), row->lock);
	put_bool(KEY("frozen"), row->frozen);
	put_int(KEY("used"), row->used);
	put_int(KEY("demand"), row->demand);
	put_int(KEY("processes"), row->processes);
	put_int(KEY("net_bytes"), (int64_t)row->net_bytes);
	put_int(KEY("net_rate"), (int64_t)row->net_rate);
	put_int(KEY("memory_total_bytes"), (int64_t)row->memory_total);
}

static bool put_job(const Mosix__JobRow *row)
{
	_cleanup_free_ char *cwd = strndup(row->cwd.len ? (char *)row->cwd.data : "", row->cwd.len);
	bool ok = put_string(INDENT "\"job\": ", jobid_str(row->job).s);
	char user[64];

	put_int(KEY("pid"), row->pid);
	put_int(KEY("uid"), row->uid);
	ok &= put_string(KEY("user"), user_name(row->uid, user, sizeof(user)));
	put_int(KEY("home"), row->home);
	put_int(KEY("node"), row->node);
	put_int(KEY("start_node"), row->start_node);
	ok &= put_string(KEY("state"), row->state);
	put_figures(row);
	put_bool(KEY("spread"), row->spread);
	put_job_or_null(KEY("parent"), row->parent);
	put_int(KEY("children"), row->children);
	ok &= put_network(row->network);
	put_int_or_null(KEY("weight"), row->has_weight, row->weight);
	put_int_or_null(KEY("saved"), row->has_saved, (int64_t)row->saved);
	if (row->save_problem)
		ok &= put_string(KEY("save_problem"), row->save_problem);
	else
		put_raw(KEY("save_problem"), "null");
	return ok && cwd && put_queue(row) && put_string(KEY("cwd"), cwd) &&
	       put_string(KEY("name"), row->name) && put_string(KEY("command"), row->command);
}

int jobs_json_print(const Mosix__Reply *ps, json_t *missing, bool counts_waiting)
{
	static char buffer[64 << 10];
	bool ok = true;

	setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
	fputs("{\n  \"jobs\": [", stdout);
	for (size_t i = 0; ok && i < ps->n_jobs; i++) {
		fputs("\n    {\n", stdout);
		ok = put_job(ps->jobs[i]);
		fputs(i + 1 < ps->n_jobs ? "\n    }," : "\n    }\n  ", stdout);
	}
	putchar(']');
	if (counts_waiting)
		put_int(",\n  \"waiting\": ", ps->waiting_jobs);
	if (!ok || (missing && !put_json(",\n  \"missing\": ", json_incref(missing), "  "))) {
		ctl_warn("out of memory");
		return CTL_FAILED;
	}
	/* main() reports errors on standard output. */
	puts("\n}");
	return CTL_OK;
}
