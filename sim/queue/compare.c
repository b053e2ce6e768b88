/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scores the queue policies. A job of the log ends when its last part does. */
#include "sim/queue/compare.h"

#include <jansson.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "sim/queue/central.h"
#include "sim/queue/masterless.h"

#define BOUND_S 10 /* a shorter job counts as this long in its slowdown */

static const struct {
	const char *name;
	int (*run)(const struct workload *w, struct outcome *o);
} policies[] = {
	{"fcfs", central_fcfs},
	{"easy", central_easy},
	{"easy-pooled", central_easy_pooled},
	{"ours", masterless_run},
};

struct score {
	double slowdown, part_slowdown; /* means */
	double wait_s, max_wait_s, widest_wait_s;
	uint64_t moves;
	double messages;   /* per part */
	double used, held; /* shares of all CPU time until the last end */
};

struct comparison {
	struct swf log;
	struct workload w;
	double load;
	uint32_t widest_cpus, widest_jobs;
	struct score scores[ARRAY_SIZE(policies)];
};

static void describe_log(struct comparison *c)
{
	double work = 0, span_s = 1;

	for (size_t i = 0; i < c->log.count; i++) {
		const struct swf_job *j = &c->log.jobs[i];

		work += j->run_s * j->cpus;
		span_s = fmax(span_s, j->submit_s + j->run_s - c->log.jobs[0].submit_s);
		if (j->cpus > c->widest_cpus) {
			c->widest_cpus = j->cpus;
			c->widest_jobs = 0;
		}
		c->widest_jobs += j->cpus == c->widest_cpus;
	}
	c->load = work / span_s / c->w.conf->nodes / (double)c->w.node.cpus;
}

static double bounded_slowdown(double wait_s, double run_s)
{
	return fmax(1, (wait_s + run_s) / fmax(run_s, BOUND_S));
}

static struct score score(const struct comparison *c, const struct outcome *o)
{
	struct score s = {.moves = o->moves, .messages = (double)o->messages / c->w.count};
	const double jobs = (double)c->log.count;
	double work_s = 0, span_s = 1, capacity_s;

	for (uint32_t job = 0, i = 0; job < c->log.count; job++) {
		const struct swf_job *j = &c->log.jobs[job];
		double wait_s = 0;

		for (; i < c->w.count && c->w.parts[i].job == job; i++) {
			const struct part *p = &c->w.parts[i];
			const double lost_s =
				(double)(o->end_ms[i] - p->submit_ms - p->run_ms) / 1000;

			s.part_slowdown += bounded_slowdown(lost_s, j->run_s) / c->w.count;
			wait_s = fmax(wait_s, lost_s);
			span_s = fmax(span_s, (double)o->end_ms[i] / 1000);
		}
		work_s += j->run_s * j->cpus;
		s.slowdown += bounded_slowdown(wait_s, j->run_s) / jobs;
		s.wait_s += wait_s / jobs;
		s.max_wait_s = fmax(s.max_wait_s, wait_s);
		if (j->cpus == c->widest_cpus)
			s.widest_wait_s += wait_s / c->widest_jobs;
	}
	capacity_s = span_s * c->w.conf->nodes * (double)c->w.node.cpus;
	s.used = work_s / capacity_s;
	s.held = o->held_cpu_s / capacity_s;
	return s;
}

static int run_all(struct comparison *c, struct err *e)
{
	_cleanup_free_ int64_t *end_ms = calloc(c->w.count, sizeof(*end_ms));

	describe_log(c);
	for (size_t i = 0; i < ARRAY_SIZE(policies); i++) {
		struct outcome o = {.end_ms = end_ms};

		if (!end_ms || policies[i].run(&c->w, &o) < 0)
			return err_sys(e, -ENOMEM, "cannot simulate policy \"%s\"",
				       policies[i].name);
		c->scores[i] = score(c, &o);
	}
	return 0;
}

static void print_text(const struct comparison *c, FILE *out)
{
	fprintf(out,
		"%u nodes of %d CPUs, load %.0f %%; %zu jobs in %u parts, %zu lines skipped\n\n",
		c->w.conf->nodes, (int)c->w.node.cpus, 100 * c->load, c->log.count, c->w.count,
		c->log.skipped);
	fprintf(out, "%-11s %9s %9s %9s %9s %9s %7s %9s\n", "policy", "slowdown", "parts", "wait",
		"longest", "widest", "moves", "messages");
	for (size_t i = 0; i < ARRAY_SIZE(policies); i++) {
		const struct score *s = &c->scores[i];

		fprintf(out, "%-11s %9.2f %9.2f %8.0fs %8.0fs %8.0fs %7llu %9.1f\n",
			policies[i].name, s->slowdown, s->part_slowdown, s->wait_s, s->max_wait_s,
			s->widest_wait_s, (unsigned long long)s->moves, s->messages);
	}
}

static json_t *score_json(const char *name, const struct score *s)
{
	return json_pack("{s:s, s:f, s:f, s:{s:f, s:f, s:f}, s:I, s:f, s:f, s:f}", "policy", name,
			 "bounded_slowdown", s->slowdown, "bounded_slowdown_of_parts",
			 s->part_slowdown, "wait_seconds", "mean", s->wait_s, "max", s->max_wait_s,
			 "widest", s->widest_wait_s, "moves", (json_int_t)s->moves,
			 "messages_per_part", s->messages, "utilization", s->used, "held_idle",
			 s->held);
}

static int print_json(const struct comparison *c, FILE *out)
{
	json_t *results = json_array(), *top;
	int r;

	for (size_t i = 0; i < ARRAY_SIZE(policies); i++)
		json_array_append_new(results, score_json(policies[i].name, &c->scores[i]));
	top = json_pack("{s:i, s:i, s:f, s:i, s:i, s:i, s:o}", "nodes", (int)c->w.conf->nodes,
			"cpus", (int)c->w.node.cpus, "load", c->load, "jobs", (int)c->log.count,
			"parts", (int)c->w.count, "skipped", (int)c->log.skipped, "results",
			results);
	if (!top)
		return -ENOMEM;
	r = json_dumpf(top, out, JSON_INDENT(2) | JSON_REAL_PRECISION(9));
	json_decref(top);
	return r || fputc('\n', out) == EOF ? -EIO : 0;
}

static int print(const struct comparison *c, bool json, FILE *out, struct err *e)
{
	int r = 0;

	if (json)
		r = print_json(c, out);
	else
		print_text(c, out);
	if (!r && (fflush(out) || ferror(out)))
		r = -EIO;
	return r < 0 ? err_sys(e, r, "cannot write the results") : 0;
}

int compare_queues(const struct sim_conf *conf, bool json, FILE *out, struct err *e)
{
	struct comparison c = {0};
	int r = swf_read(conf->swf, &c.log, e);

	if (!r)
		r = workload_make(conf, &c.log, &c.w, e);
	if (!r)
		r = run_all(&c, e);
	if (!r)
		r = print(&c, json, out, e);
	free(c.w.parts);
	free(c.log.jobs);
	return r;
}
