/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Collects and smooths the CPU, memory and file usage of the copies on this node (usage.h). Sums
 * their CPU demand for the node's sample. A guest samples an idle job ever more rarely, so this
 * file also wakes the guest when its job uses the CPU again. It sets the weight of all jobs from
 * the nice values of those that have run.
 */
#include "daemon/copies/usage.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/cgroup.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/sample/machine.h"
#include "policy/balance/cost.h"
#include "policy/balance/load.h"
#include "policy/balance/weight.h"

#define NODES_MAX 8u         /* nodes for which a copy's file traffic is tracked */
#define SILENT_MS 1500       /* a guest that is silent this long has slowed its sampling */
#define WAKE_USEC 20000      /* CPU time per second above which a job counts as busy */
#define FIRST_REPORT_MS 5000 /* assume DEMAND_EXPECTED this long without a report */

struct file_node {
	uint32_t node;
	uint64_t tick_bytes; /* bytes since the last tick */
	uint64_t rate;       /* bytes/s, smoothed */
};

struct copy_usage {
	int64_t since_ms;              /* arrival on this node, by clock_ms() */
	int64_t reported_ms, woken_ms; /* last report, last wake-up; 0 = never */
	uint32_t demand_now, used_now;
	uint32_t demand, used;      /* smoothed */
	uint64_t rss, growth;       /* bytes, bytes/s smoothed */
	uint64_t file_bytes;        /* as last reported */
	uint64_t copyable, written; /* as last reported */
	uint32_t open_rate;         /* as last reported */
	uint32_t child_flag;        /* JOB_PULLED or JOB_WORKER for an automatic child at home */
	int32_t nice;               /* of its runnable tasks, as last reported */
	bool listens;               /* as last reported */
	struct copy_traffic traffic;
	struct file_node file_nodes[NODES_MAX];
	int cpu_stat_fd; /* cpu.stat of its cgroup; -1 = not open */
	uint64_t cpu_usec;
	int64_t cpu_ms;
};

static uint64_t smooth(uint64_t old, uint64_t sample)
{
	return (3 * old + sample) / 4;
}

static uint64_t per_second(uint64_t from, uint64_t to, int64_t ms)
{
	return to > from ? (to - from) * 1000 / (uint64_t)(ms > 0 ? ms : 1) : 0;
}

/*
 * Returns the copy's usage, which it allocates on first use, or NULL when out of memory. An
 * inherited copy takes its age from its record.
 */
static struct copy_usage *usage_of(struct copy *c)
{
	int64_t old = c->inherited && c->start_time ? time(NULL) - (int64_t)c->start_time : 0;
	struct copy_usage *s = c->usage;

	if (s)
		return s;
	s = calloc(1, sizeof(*s));
	if (!s)
		return NULL;
	s->cpu_stat_fd = -1;
	s->since_ms = clock_ms() - (old > 0 ? old * 1000 : 0);
	c->usage = s;
	return s;
}

uint64_t copy_usage_net_bytes(struct copy *c)
{
	return c->usage ? c->usage->traffic.bytes : 0;
}

void copy_usage_free(struct copy *c)
{
	if (!c->usage)
		return;
	fd_close(c->usage->cpu_stat_fd);
	free(c->usage);
	c->usage = NULL;
}

struct copy_traffic *copy_usage_traffic(struct copy *c)
{
	struct copy_usage *s = usage_of(c);

	return s ? &s->traffic : NULL;
}

/* ------------------------------------------------------------------ files */

/* Returns the entry for @node, evicting the least used one if there is none. */
static struct file_node *file_node_of(struct copy_usage *s, uint32_t node)
{
	struct file_node *least = &s->file_nodes[0];

	for (unsigned int i = 0; i < NODES_MAX; i++) {
		struct file_node *o = &s->file_nodes[i];

		if (o->node == node)
			return o;
		if (o->tick_bytes + o->rate < least->tick_bytes + least->rate)
			least = o;
	}
	*least = (struct file_node){.node = node};
	return least;
}

static void smooth_file_rates(struct copy_usage *s)
{
	for (unsigned int i = 0; i < NODES_MAX; i++) {
		struct file_node *o = &s->file_nodes[i];

		o->rate = smooth(o->rate, o->tick_bytes);
		o->tick_bytes = 0;
	}
}

/* Returns the bytes whose transfer takes as long as these requests. */
static uint64_t request_bytes(uint64_t requests)
{
	return requests * COST_REQUEST_KIB << 10;
}

void copies_on_mfs_report(struct mosixd *d, const Mosix__MfsUsage *m)
{
	for (size_t i = 0; i < m->n_rows; i++) {
		const Mosix__MfsUseRow *row = m->rows[i];
		struct copy *c = copies_find(d, row->job, row->gen);
		struct copy_usage *s = c ? usage_of(c) : NULL;
		uint64_t bytes =
			row->read_bytes + row->written_bytes + request_bytes(row->requests);

		if (!s || !row->node)
			continue;
		file_node_of(s, row->node)->tick_bytes += bytes;
	}
}

void copies_on_relay_report(struct mosixd *d, const Mosix__RelayUsage *m)
{
	for (size_t i = 0; i < m->n_rows; i++) {
		const Mosix__RelayUseRow *row = m->rows[i];
		struct copy *c = copies_find(d, row->job, row->gen);
		struct copy_usage *s = c ? usage_of(c) : NULL;

		if (!s)
			continue;
		s->traffic.relayed += row->bytes;
		if (row->attracts && row->node)
			file_node_of(s, row->node)->tick_bytes +=
				row->bytes / COST_RELAY_BYTES_PER_BYTE +
				request_bytes(row->packets) / COST_PACKETS_PER_REQUEST;
	}
}

/* Counts I/O on this node's own disks. Only a job at home has files there. */
static void count_local_files(struct copy *c, struct copy_usage *s, uint64_t file_bytes)
{
	if (file_bytes > s->file_bytes && jobid_home(c->key.job) == c->d->config.self)
		file_node_of(s, c->d->config.self)->tick_bytes += file_bytes - s->file_bytes;
	s->file_bytes = file_bytes;
}

/* ------------------------------------------------------------------ reports of the guest */

void copy_usage_on_stats(struct copy *c, const Mosix__GuestStats *m)
{
	struct copy_usage *s = usage_of(c);
	int64_t now = clock_ms();
	bool first;

	if (!s)
		return;
	first = !s->reported_ms;
	s->demand_now = m->demand;
	s->used_now = m->used;
	s->demand = first ? m->demand : load_smooth_demand(s->demand, m->demand);
	s->used = first ? m->used : load_smooth_used(s->used, m->used);
	if (!first) {
		int64_t ms = now - s->reported_ms;

		s->growth = load_smooth_growth(s->growth, per_second(s->rss, m->rss, ms), ms);
	}
	count_local_files(c, s, m->file_bytes);
	s->open_rate = m->open_rate;
	if (m->has_nice)
		s->nice = m->nice;
	s->listens = m->listens;
	if (m->has_needs_home)
		s->child_flag = m->needs_home ? JOB_PULLED : JOB_WORKER;
	s->rss = m->rss;
	s->copyable = m->copyable;
	s->written = m->written;
	s->reported_ms = now;
	copy_traffic_on_stats(c, m);
}

/* ------------------------------------------------------------------ giving way */

static int32_t nice_of(const struct copy *c, const struct copy_usage *s)
{
	const bool is_guest = jobid_home(c->key.job) != c->d->config.self;

	return is_guest && c->d->config.conf.owner_first ? NICE_IDLE : s->nice;
}

/* A move, a checkpoint and a kill have deadlines, and part of their work is the job's. */
static bool is_worked_on(const struct copy *c)
{
	return c->move_number || c->checkpoint_req || c->overdue_ms ||
	       c->state == MOSIX__GUEST_STATE__GUEST_RESTORING ||
	       c->state == MOSIX__GUEST_STATE__GUEST_DUMPING ||
	       (c->state == MOSIX__GUEST_STATE__GUEST_STARTING && c->resume_mib);
}

void copy_usage_on_change(const struct copy *c)
{
	if (is_worked_on(c))
		jobs_cgroup_set_weight(WEIGHT_FULL);
}

void copy_usage_on_start(struct copy *c, const Mosix__JobSpec *spec)
{
	struct copy_usage *s = usage_of(c);

	if (!s)
		return;
	/* Until the first report. A saved job may have changed its value. */
	if (c->state == MOSIX__GUEST_STATE__GUEST_STARTING && !spec->restore_file)
		s->nice = spec->nice;
	c->d->copies->newest_nice = nice_of(c, s);
	if (nice_of(c, s) <= 0)
		jobs_cgroup_set_weight(WEIGHT_FULL);
}

/* ------------------------------------------------------------------ once a second */

static bool is_running(const struct copy *c)
{
	return c->state == MOSIX__GUEST_STATE__GUEST_RUNNING ||
	       c->state == MOSIX__GUEST_STATE__GUEST_DUMPING;
}

/* Returns the copy's CPU use since the last call, in microseconds per second. */
static uint64_t sample_cpu(struct copy *c, struct copy_usage *s, int64_t now)
{
	char path[CGROUP_PATH_MAX + 64], text[512];
	uint64_t usec, before = s->cpu_usec;
	ssize_t n;

	if (s->cpu_stat_fd < 0) {
		copy_cgroup(c, path, sizeof(path) - sizeof("/cpu.stat"));
		strcat(path, "/cpu.stat");
		s->cpu_stat_fd = open(path, O_RDONLY | O_CLOEXEC);
	}
	n = s->cpu_stat_fd < 0 ? -1 : pread(s->cpu_stat_fd, text, sizeof(text) - 1, 0);
	if (n < 0)
		return 0;
	text[n] = '\0';
	if (!kernel_file_value(text, "usage_usec", &usec))
		return 0;
	s->cpu_usec = usec;
	before = per_second(before, usec, now - s->cpu_ms);
	s->cpu_ms = now;
	return before;
}

/* Asks a silent guest to sample its job now. A guest samples an idle job ever more rarely. */
static void wake_guest(struct copy *c, struct copy_usage *s, int64_t now)
{
	if (!s->reported_ms || now - s->reported_ms < SILENT_MS || now - s->woken_ms < SILENT_MS)
		return;
	s->woken_ms = now;
	(void)copy_send_ref(c, MOSIX__MSG_TYPE__MSG_GUEST_STATS_REQUEST);
}

/* Returns the CPU time of all jobs together since the last call, in microseconds. */
static uint64_t sample_total_cpu(struct mosixd *d)
{
	uint64_t usec = 0, before = d->copies->jobs_usec;

	(void)cgroup_cpu_usec(jobs_cgroup_path(), &usec);
	d->copies->jobs_usec = usec;
	return usec - MIN(usec, before);
}

void copies_sample_usage(struct mosixd *d, struct sample_of_jobs *ret)
{
	const uint64_t total_usec = sample_total_cpu(d);
	/* Jobs that give way are busy even if they get little. */
	const uint64_t busy_usec = jobs_cgroup_gives_way() ? WAKE_USEC / 10 : WAKE_USEC;
	const int64_t now = clock_ms();
	struct weight_mean mean = {0};
	bool is_urgent = false;

	copies_sample_traffic(d, now);
	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		struct copy_usage *s = usage_of(c);
		uint64_t usec;

		is_urgent |= is_worked_on(c);
		if (!s)
			continue;
		if (s->open_rate)
			file_node_of(s, d->config.self)->tick_bytes +=
				request_bytes((uint64_t)s->open_rate * COST_REQUESTS_PER_OPEN);
		smooth_file_rates(s);
		if (!is_running(c))
			continue;
		usec = total_usec >= busy_usec ? sample_cpu(c, s, now) : 0;
		if (usec >= busy_usec)
			wake_guest(c, s, now);
		weight_add(&mean, usec, nice_of(c, s));
		ret->demand += s->demand_now;
		ret->used += s->used_now;
		ret->unreported += s->reported_ms == 0;
	}
	/* Short jobs begin and end between two samples. A small rest comes from the timer. */
	if (mean.usec < total_usec / 2)
		weight_add(&mean, total_usec - mean.usec, d->copies->newest_nice);
	/* A job that gives way may get no time at all in one second. */
	if (!total_usec && ret->demand && !is_urgent && jobs_cgroup_gives_way())
		return;
	jobs_cgroup_set_weight(is_urgent ? WEIGHT_FULL : weight_of(&mean));
}

/* ------------------------------------------------------------------ results */

static uint32_t clamp32(uint64_t n)
{
	return n > UINT32_MAX ? UINT32_MAX : (uint32_t)n;
}

/* Fills @ret with the nodes whose files the copy uses most, the busiest first. */
static void fill_files(const struct copy_usage *s, struct job_files *ret)
{
	bool used[NODES_MAX] = {false};

	for (unsigned int n = 0; n < JOB_FILE_NODES; n++) {
		unsigned int best = NODES_MAX;

		for (unsigned int i = 0; i < NODES_MAX; i++)
			if (!used[i] && s->file_nodes[i].rate >> 10 &&
			    (best == NODES_MAX || s->file_nodes[i].rate > s->file_nodes[best].rate))
				best = i;
		if (best == NODES_MAX)
			return;
		used[best] = true;
		ret[n].node = s->file_nodes[best].node;
		ret[n].rate = clamp32(s->file_nodes[best].rate >> 10);
	}
}

static bool is_swapping(const struct mosixd *d)
{
	const struct sample_headroom h = sample_least_headroom(d);

	return sample_details(d)->swap_total && h.free_mib < h.total_mib / 4;
}

void copy_usage_facts(struct copy *c, struct job_facts *ret)
{
	const struct copy_usage *s = usage_of(c);

	*ret = (struct job_facts){.job = c->key.job, .home = jobid_home(c->key.job)};
	if (!s)
		return;
	ret->here_ms = ret->age_ms = clamp32((uint64_t)(clock_ms() - s->since_ms));
	ret->demand = s->demand;
	/* On a busy node the guest's first report may be late. */
	if (!s->reported_ms && ret->here_ms < FIRST_REPORT_MS)
		ret->demand = DEMAND_EXPECTED;
	ret->used = s->used;
	ret->flags = (s->listens ? JOB_LISTENS : 0) | s->child_flag;
	ret->memory = clamp32((s->rss + (1u << 20) - 1) >> 20);
	if (is_swapping(c->d))
		ret->swapped = MIN(ret->memory, mib(copy_read_swapped_bytes(c)));
	ret->growth = clamp32(s->growth >> 20);
	ret->copyable = c->d->config.conf.live_moves ? clamp32(s->copyable >> 20) : 0;
	ret->written = clamp32(s->written >> 20);
	ret->net_rate = clamp32(s->traffic.rate >> 10);
	fill_files(s, ret->files);
}

static void log_usage(struct copy *c)
{
	char files[JOB_FILE_NODES * 24 + 1] = "";
	struct job_facts f;
	size_t used = 0;

	copy_usage_facts(c, &f);
	for (unsigned int i = 0; i < JOB_FILE_NODES && f.files[i].rate; i++)
		used += (size_t)snprintf(files + used, sizeof(files) - used, " %u:%u",
					 f.files[i].node, f.files[i].rate);
	log_debug("Copy %s: demand %u used %u memory %u growth %u copyable %u written %u net %u "
		  "files%s",
		  copy_title(c), f.demand, f.used, f.memory, f.growth, f.copyable, f.written,
		  f.net_rate, files);
}

void copies_log_usage(struct mosixd *d)
{
	if (log_level < LOG_DEBUG)
		return;
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		log_usage(c);
}
