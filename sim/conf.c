/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Parses and checks the settings of mosix-sim. One table serves scenario files, the command line
 * and --help.
 */
#include "sim/conf.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/number.h"
#include "policy/queue/rules.h"
#include "sim/policies/policy.h"

static void *key_field(struct sim_conf *c, const struct conf_key *k)
{
	return (char *)c + k->offset;
}

/* ------------------------------------------------------------------ kinds of values */

static bool parse_number(const char *text, double min, double max, double *ret)
{
	char *end;
	double v = strtod(text, &end);

	if (end == text || *end || !isfinite(v) || v < min || v > max)
		return false;
	*ret = v;
	return true;
}

static bool set_number(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	return parse_number(text, k->min, k->max, key_field(c, k));
}

static bool set_count(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	double v;

	if (!parse_number(text, k->min, k->max, &v) || v != floor(v))
		return false;
	*(uint32_t *)key_field(c, k) = (uint32_t)v;
	return true;
}

static bool set_seed(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	return number_take(&text, 10, &c->seed) && !*text;
}

/* Parses "A" or "A-B". */
static bool set_range(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	struct range r;

	if (!size_parse(&r.low, text, &text))
		return false;
	r.high = r.low;
	if (*text == '-' && !size_parse(&r.high, text + 1, &text))
		return false;
	if (*text || r.low < k->min || r.high < r.low || r.high > k->max)
		return false;
	*(struct range *)key_field(c, k) = r;
	return true;
}

static bool set_length(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	return dist_parse(key_field(c, k), text, false);
}

static bool set_sizes(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	return dist_parse(key_field(c, k), text, true);
}

static bool set_path(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	size_t n = strlen(text);

	if (!n || n >= SIM_PATH_MAX)
		return false;
	memcpy(key_field(c, k), text, n + 1);
	return true;
}

static bool set_arrivals(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	double a = 0, b = 0;
	int end = 0;

	if (sscanf(text, "rate:%lf%n", &a, &end) == 1 && !text[end])
		c->arrivals = ARRIVALS_RATE;
	else if (sscanf(text, "load:%lf%n", &a, &end) == 1 && !text[end])
		c->arrivals = ARRIVALS_LOAD;
	else if (sscanf(text, "burst:%lf,%lf%n", &a, &b, &end) == 2 && !text[end] && b > 0)
		c->arrivals = ARRIVALS_BURST;
	else if (sscanf(text, "once:%lf%n", &a, &end) == 1 && !text[end])
		c->arrivals = ARRIVALS_ONCE;
	else
		return false;
	c->arrivals_a = a;
	c->arrivals_b = b;
	return isfinite(a) && a > 0 && isfinite(b) && a <= SIM_JOBS_MAX;
}

static bool set_estimates(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	if (!strcmp(text, "log"))
		c->estimates = ESTIMATES_LOG;
	else if (!strcmp(text, "none"))
		c->estimates = ESTIMATES_NONE;
	else
		return set_number(c, k, text);
	return true;
}

static bool set_gossip(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	static const char *const names[] = {"auto", "real", "model", "exact"};

	for (unsigned int i = 0; i < ARRAY_SIZE(names); i++) {
		if (strcmp(text, names[i]) != 0)
			continue;
		c->gossip = (enum know_kind)i;
		return true;
	}
	return false;
}

/* Parses "START,LENGTH". */
static bool set_partition(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	double start, length;
	int end = 0;

	if (sscanf(text, "%lf,%lf%n", &start, &length, &end) != 2 || text[end] ||
	    !isfinite(start) || !isfinite(length) || start < 0 || length < 0)
		return false;
	c->partition_start = start;
	c->partition_length = length;
	return true;
}

static bool set_policies(struct sim_conf *c, const struct conf_key *k, const char *text)
{
	uint32_t set = 0;

	for (const char *p = text; *p; p += *p == ',') {
		size_t n = strcspn(p, ",");
		uint32_t one = sim_policy_mask(p, n);

		if (!one)
			return false;
		set |= one;
		p += n;
	}
	c->policies = set;
	return set != 0;
}

/* ------------------------------------------------------------------ the table */

#define AT(f) offsetof(struct sim_conf, f)
#define BIG 1e9

const struct conf_key conf_keys[] = {
	{"cluster", "nodes", "N", "nodes of the cluster: 2 to 10000 (1 to check the engine)",
	 set_count, AT(nodes), 1, SIM_NODES_MAX},
	{"cluster", "cpus", "A-B", "CPUs of each node; one number may be a fraction: a quota",
	 set_range, AT(cpus), 0.01, 1024},
	{"cluster", "threads", "N", "hyperthreads of each core; they count as CPUs", set_count,
	 AT(threads), 1, 8},
	{"cluster", "thread-gain", "SHARE", "what a further busy thread adds to a core's work",
	 set_number, AT(thread_gain), 0, 1},
	{"cluster", "speed", "A-B", "speed of a node's CPUs; 1 is the standard CPU", set_range,
	 AT(speed), 0.01, 100},
	{"cluster", "memory", "A-B", "memory of each node for jobs: 512M, 8G-64G", set_range,
	 AT(memory), 1, BIG},
	{"cluster", "paging", "X", "how much slower jobs run where memory is exceeded", set_number,
	 AT(paging), 1, 1000},
	{"cluster", "swap", "SHARE", "swap space as a share of memory; beyond it: OOM", set_number,
	 AT(swap), 0, 100},
	{"cluster", "noise", "SHARE", "samples of the load are wrong by up to this share",
	 set_number, AT(noise), 0, 1},
	{"jobs", "arrivals", "HOW", "rate:PER-SECOND, load:SHARE, burst:JOBS,SECONDS or once:JOBS",
	 set_arrivals, 0, 0, 0},
	{"jobs", "length", "DIST", "CPU seconds: exp:MEAN, pareto:A,MIN, bpareto:A,MIN,MAX, …",
	 set_length, AT(length), 0, 0},
	{"jobs", "job-memory", "DIST", "sizes of jobs: bpareto:1,16M,2G, …", set_sizes,
	 AT(job_memory), 0, 0},
	{"jobs", "grow", "SHARE", "share of its run in which a job grows to its size", set_number,
	 AT(grow), 0, 1},
	{"jobs", "hints", "SHARE", "share of jobs whose size is known at their start", set_number,
	 AT(hints), 0, 1},
	{"jobs", "homes", "N", "jobs start from the first N nodes; 0: from all", set_count,
	 AT(homes), 0, SIM_NODES_MAX},
	{"jobs", "skew", "X", "exponent of Zipf's law over the homes; 0: uniform", set_number,
	 AT(skew), 0, 10},
	{"jobs", "make-units", "N", "a parallel make of N compilations instead of jobs", set_count,
	 AT(make_units), 0, 1000000},
	{"jobs", "make-links", "N", "link steps, each waiting for its share of units", set_count,
	 AT(make_links), 0, 100000},
	{"jobs", "make-jobs", "N", "make -j N", set_count, AT(make_jobs), 1, 1000000},
	{"jobs", "link-length", "DIST", "CPU seconds of a link", set_length, AT(link_length), 0, 0},
	{"jobs", "trace", "FILE", "jobs come from this file", set_path, AT(trace), 0, 0},
	{"jobs", "swf", "FILE", "compare queues on this log in the Standard Workload Format",
	 set_path, AT(swf), 0, 0},
	{"jobs", "estimates", "HOW", "time limits with --swf: log, none, or X for 1 to X run times",
	 set_estimates, AT(estimates), 1, 1000},
	{"jobs", "part-nodes", "N", "with --swf, up to N nodes of a wide job start together",
	 set_count, AT(part_nodes), 1, SWF_NODES_MAX},
	{"moves", "move-fixed", "SECONDS", "fixed time of every move", set_number, AT(move_fixed),
	 0, 3600},
	{"moves", "bandwidth", "MIB/S", "rate at which memory moves", set_number,
	 AT(move_bandwidth), 0.001, BIG},
	{"moves", "copyable", "SHARE", "share of memory copied while the job runs", set_number,
	 AT(copyable), 0, 1},
	{"moves", "writes", "SHARE", "share of that memory written per second", set_number,
	 AT(writes), 0, 1},
	{"moves", "start-remote", "SECONDS", "extra time for a start on another node", set_number,
	 AT(start_remote), 0, 60},
	{"moves", "start-cpu", "SECONDS", "CPU time that such a start costs its home", set_number,
	 AT(start_cpu), 0, 60},
	{"gossip", "gossip", "KIND", "auto, real, model or exact", set_gossip, 0, 0, 0},
	{"gossip", "window", "N", "entries per message; 0: what the daemon uses", set_count,
	 AT(window), 0, 1000},
	{"gossip", "candidates", "N", "decisions look at the N freshest nodes; 0: all", set_count,
	 AT(candidates), 0, SIM_NODES_MAX},
	{"gossip", "latency", "SECONDS", "delay of a message", set_number, AT(latency), 0, 60},
	{"gossip", "loss", "SHARE", "share of messages that are lost", set_number, AT(loss), 0,
	 0.999},
	{"faults", "mtbf", "SECONDS", "mean time between crashes of one node; 0: none", set_number,
	 AT(mtbf), 0, BIG},
	{"faults", "repair", "SECONDS", "mean time until a crashed node is back", set_number,
	 AT(repair), 1, BIG},
	{"faults", "partition", "START,LENGTH", "the network is cut in two for LENGTH seconds",
	 set_partition, 0, 0, 0},
	{"faults", "partition-share", "SHARE", "share of the nodes on the far side", set_number,
	 AT(partition_share), 0, 1},
	{"ours", "hysteresis", "H", "a move must gain (1 + H) times what it costs there",
	 set_number, AT(hysteresis), 0, 1000},
	{"ours", "residency", "SECONDS", "least time that a job stays on a node", set_number,
	 AT(residency), 0, 3600},
	{"ours", "near-load", "LOAD", "nodes within this load of the best are equal", set_number,
	 AT(near_load), 0, 10000},
	{"ours", "home-threshold", "LOAD", "below this load new jobs stay at home", set_number,
	 AT(home_threshold), 0, 100000},
	{"ours", "guests", "N", "jobs of other homes that each node takes", set_number, AT(guests),
	 0, 1000000},
	{"run", "hours", "H", "time in which jobs arrive", set_number, AT(hours), 1e-4,
	 SIM_HOURS_MAX},
	{"run", "drain", "H", "extra time for remaining jobs; -1: until all have ended", set_number,
	 AT(drain), -1, SIM_HOURS_MAX},
	{"run", "seed", "N", "seed of all random numbers", set_seed, 0, 0, 0},
	{"run", "policy", "LIST", "all, or some of the policies below", set_policies, 0, 0, 0},
};

const unsigned int conf_key_count = ARRAY_SIZE(conf_keys);

void sim_conf_init(struct sim_conf *c)
{
	*c = (struct sim_conf){
		.nodes = 64,
		.cpus = {1, 1},
		.threads = 1,
		.thread_gain = 0.25,
		.speed = {1, 1},
		.memory = {4096, 4096},
		.paging = 10,
		.swap = 0.5,
		.arrivals = ARRIVALS_LOAD,
		.arrivals_a = 0.7,
		.length = {DIST_BPARETO, {1, 0.1, 1000}},
		.job_memory = {DIST_BPARETO, {1, 8, 1024}},
		.homes = 0,
		.make_links = 10,
		.make_jobs = 32,
		.link_length = {DIST_FIXED, {1}},
		.part_nodes = 1,
		.move_fixed = 0.1,
		.move_bandwidth = 110,
		.copyable = 1,
		.writes = 0.05,
		.start_remote = 0.005,
		.latency = 0.0003,
		.repair = 300,
		.partition_share = 0.5,
		.hysteresis = -1,
		.residency = -1,
		.near_load = -1,
		.home_threshold = -1,
		.guests = -1,
		.hours = 1,
		.drain = -1,
		.seed = 1,
		.policies = sim_policy_mask("all", 3),
	};
}

int sim_conf_set(struct sim_conf *c, const struct conf_key *k, const char *text, struct err *e)
{
	struct sim_conf t = *c;

	if (!k->set(&t, k, text))
		return err_set(e, -EINVAL, "%s: invalid value \"%s\"; expected %s (%s)", k->name,
			       text, k->arg, k->help);
	*c = t;
	return 0;
}

static int check_swf(const struct sim_conf *c, struct err *e)
{
	if (c->nodes > SWF_NODES_MAX)
		return err_set(e, -EINVAL, "nodes: --swf takes at most %u", SWF_NODES_MAX);
	if (floor(c->cpus.low) != c->cpus.high)
		return err_set(e, -EINVAL, "cpus: --swf needs one whole number for all nodes");
	if (c->memory.low != c->memory.high || c->memory.low < c->cpus.low * UNDECLARED_MIB)
		return err_set(
			e, -EINVAL,
			"memory: --swf needs one size for all nodes, of at least %u MiB per CPU",
			UNDECLARED_MIB);
	if (*c->trace || c->policies != sim_policy_mask("all", 3))
		return err_set(
			e, -EINVAL,
			"--swf has its own jobs and policies; leave out --trace and --policy");
	return 0;
}

int sim_conf_check(const struct sim_conf *c, struct err *e)
{
	if (c->cpus.low < c->cpus.high && c->cpus.low < 1)
		return err_set(e, -EINVAL,
			       "cpus: a range counts whole CPUs, so it must start at 1 or more");
	if (c->threads > 1 && c->cpus.low < c->threads)
		return err_set(e, -EINVAL,
			       "threads: each node needs at least %u CPUs; raise --cpus",
			       c->threads);
	if (c->homes > c->nodes)
		return err_set(e, -EINVAL, "homes: there are only %u nodes", c->nodes);
	if (c->arrivals == ARRIVALS_LOAD && !*c->trace && !c->make_units &&
	    !isfinite(dist_mean(&c->length)))
		return err_set(e, -EINVAL,
			       "arrivals: load:SHARE needs job lengths with a finite mean; use "
			       "rate:PER-SECOND or bound the lengths (bpareto)");
	if (c->make_units && c->make_links > c->make_units)
		return err_set(e, -EINVAL, "make-links: there are only %u units", c->make_units);
	if (*c->swf)
		return check_swf(c, e);
	return 0;
}
