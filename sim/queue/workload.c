/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gives the jobs of a log their homes, time limits and sizes. */
#include "sim/queue/workload.h"

#include <errno.h>
#include <stdlib.h>

static uint32_t draw_limit_s(const struct sim_conf *c, const struct swf_job *j,
			     struct random *random)
{
	const double factor = 1 + (c->estimates - 1) * random_unit(random);
	const double run_s = fmax(1, j->run_s);
	const double limit_s = c->estimates == ESTIMATES_LOG ? j->requested_s : factor * run_s;

	if (c->estimates == ESTIMATES_NONE || limit_s <= 0)
		return 0;
	/* Logs have jobs that overran their request. All jobs run to their ends here. */
	return (uint32_t)ceil(fmin(fmax(limit_s, run_s), SWF_SECONDS_MAX));
}

static int64_t widest_part(const struct workload *w)
{
	return w->node.cpus * MIN(w->conf->part_nodes, w->conf->nodes);
}

static void add_parts(struct workload *w, const struct swf *log, uint32_t job,
		      struct random *random)
{
	const struct sim_conf *c = w->conf;
	const struct swf_job *j = &log->jobs[job];
	const double drawn_mib = dist_draw(&c->job_memory, random), most_mib = (double)w->node.mib;
	struct part p = {
		.need = {.uid = j->user, .limit_s = draw_limit_s(c, j, random)},
		.submit_ms = llround(1000 * (j->submit_s - log->jobs[0].submit_s)),
		.run_ms = llround(1000 * j->run_s),
		.job = job,
	};

	p.home = random_below(random, c->homes ? c->homes : c->nodes);
	for (int64_t left = j->cpus; left > 0; left -= widest_part(w)) {
		const int64_t cpus = MIN(left, widest_part(w));

		p.nodes = (uint32_t)howmany(cpus, w->node.cpus);
		p.need.cpus = (uint32_t)howmany(cpus, p.nodes);
		p.need.memory_mib =
			(uint32_t)fmin(ceil(p.need.cpus * j->kib_per_cpu / 1024), most_mib);
		p.moved_mib = p.need.memory_mib ? p.need.memory_mib
						: (uint32_t)fmin(p.need.cpus * drawn_mib, most_mib);
		w->parts[w->count++] = p;
	}
}

int workload_make(const struct sim_conf *c, const struct swf *log, struct workload *ret,
		  struct err *e)
{
	struct workload w = {.conf = c, .node = {(int64_t)c->cpus.low, (int64_t)c->memory.low}};
	struct random random;
	int64_t count = 0;

	for (size_t i = 0; i < log->count; i++)
		count += howmany(log->jobs[i].cpus, widest_part(&w));
	if (count > SIM_JOBS_MAX)
		return err_set(e, -E2BIG,
			       "the jobs of the log have more than %u parts; raise --cpus",
			       SIM_JOBS_MAX);
	w.parts = calloc((size_t)count + 1, sizeof(*w.parts));
	if (!w.parts)
		return err_sys(e, -ENOMEM, "cannot hold the jobs of the log");
	random_seed(&random, c->seed);
	for (uint32_t i = 0; i < log->count; i++)
		add_parts(&w, log, i, &random);
	*ret = w;
	return 0;
}
