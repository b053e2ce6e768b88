/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Estimates the runnable tasks of a set of processes from their run and wait times; see
 * cpu_demand.h.
 */
#include "common/system/cpu_demand.h"

#include <stdlib.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#define BUSY 20          /* 1/1000 CPU: a process with less is idle */
#define UNEXPLAINED 50   /* 1/1000 CPU: more unexplained use triggers a full scan */
#define INTERVAL_MAX 16u /* most samples between two measurements of an idle process */
#define NOISE 12u        /* unexplained use below 1/NOISE of the total is noise */
#define RECHECK 16u      /* samples until not_ours() is called again */
#define RETRY 4u         /* samples to wait after a full scan that explained nothing */

struct entry {
	pid_t pid;
	bool skip;
	uint32_t seen;     /* sample number */
	uint32_t due;      /* sample number */
	uint32_t interval; /* samples */
	int64_t at;        /* time of the last measurement */
	struct times last;
	uint64_t run, wait; /* share of the time between the last two measurements, in 1/1000 */
	UT_hash_handle hh;
};

struct sum {
	uint64_t run, wait;
};

struct demand {
	const struct task_times_source *source;
	bool (*not_ours)(void *arg, pid_t pid);
	void *arg;
	struct entry *table;
	uint32_t sample;
	int64_t now, before;
	uint32_t retry; /* first sample in which a full scan is allowed again */
	/* Decaying sums over recent samples: of all processes, and of the new ones only. */
	struct sum all, fresh;
	struct sum born; /* of the processes that are new in this sample */
};

struct demand *cpu_demand_new(const struct task_times_source *source,
			      bool (*not_ours)(void *arg, pid_t pid), void *arg)
{
	struct demand *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->source = source;
	d->not_ours = not_ours;
	d->arg = arg;
	return d;
}

static void remove_process(struct demand *d, struct entry *e)
{
	HASH_DEL(d->table, e);
	free(e);
}

struct demand *cpu_demand_free(struct demand *d)
{
	struct entry *e, *next;

	if (!d)
		return NULL;
	HASH_ITER (hh, d->table, e, next)
		remove_process(d, e);
	free(d);
	return NULL;
}

void cpu_demand_begin(struct demand *d, int64_t now_ns)
{
	d->before = d->now;
	d->now = now_ns;
	d->sample++;
	d->born = (struct sum){0};
}

static uint64_t rate(uint64_t from, uint64_t to, int64_t ns)
{
	return to > from && ns > 0 ? (to - from) * 1000 / (uint64_t)ns : 0;
}

/*
 * Schedules the next measurement: in the next sample for a busy process, with exponential back-off
 * for an idle one. The pid spreads out processes that became idle together.
 */
static void schedule_measurement(struct demand *d, struct entry *e)
{
	if (e->run + e->wait >= BUSY)
		e->interval = 1;
	else if (e->interval < INTERVAL_MAX)
		e->interval *= 2;
	e->due = d->sample + e->interval;
	if (e->interval == INTERVAL_MAX)
		e->due -= (uint32_t)e->pid % (INTERVAL_MAX / 2);
}

static void measure_process(struct demand *d, struct entry *e)
{
	struct times t;

	e->run = e->wait = 0;
	if (task_times_read(d->source, e->pid, &t) < 0)
		t = e->last;
	/* The pid was reused by another process. */
	if (t.run < e->last.run)
		e->last = (struct times){0};
	e->run = rate(e->last.run, t.run, d->now - e->at);
	e->wait = rate(e->last.wait, t.wait, d->now - e->at);
	e->last = t;
	e->at = d->now;
	schedule_measurement(d, e);
}

static bool is_counted_elsewhere(struct demand *d, const struct entry *e)
{
	return d->not_ours && d->not_ours(d->arg, e->pid);
}

static void add_process(struct demand *d, pid_t pid)
{
	struct entry *e = calloc(1, sizeof(*e));

	if (!e)
		return;
	e->pid = pid;
	e->interval = 1;
	e->seen = d->sample;
	HASH_ADD(hh, d->table, pid, sizeof(pid), e);
	if (!e->hh.tbl) {
		free(e);
		return;
	}
	e->skip = is_counted_elsewhere(d, e);
	if (e->skip)
		return;
	/*
	 * A new process has accumulated all its time since the previous sample, except in sample 1.
	 */
	e->at = d->before;
	measure_process(d, e);
	if (d->sample == 1) {
		e->run = e->wait = 0;
		e->interval = 1;
		e->due = d->sample + 1;
	}
	d->born.run += e->run;
	d->born.wait += e->wait;
}

void cpu_demand_add_process(struct demand *d, pid_t pid)
{
	struct entry *e;

	HASH_FIND(hh, d->table, &pid, sizeof(pid), e);
	if (!e) {
		add_process(d, pid);
		return;
	}
	e->seen = d->sample;
	/* Processes can change cgroups: recheck busy ones in every sample, skipped ones rarely. */
	if (e->skip ? (d->sample + (uint32_t)pid) % RECHECK == 0 : e->run + e->wait >= BUSY)
		e->skip = is_counted_elsewhere(d, e);
	if (e->skip)
		e->run = e->wait = 0;
	else if ((int32_t)(d->sample - e->due) >= 0)
		measure_process(d, e);
}

static struct sum prune_and_sum(struct demand *d)
{
	struct entry *e, *next;
	struct sum s = {0};

	HASH_ITER (hh, d->table, e, next) {
		if (e->seen != d->sample) {
			remove_process(d, e);
			continue;
		}
		s.run += e->run;
		s.wait += e->wait;
	}
	return s;
}

static struct sum measure_all(struct demand *d)
{
	struct entry *e, *next;

	HASH_ITER (hh, d->table, e, next)
		if (!e->skip && e->at != d->now)
			measure_process(d, e);
	return prune_and_sum(d);
}

static void decay_and_add(struct sum *old, const struct sum *now)
{
	old->run = old->run * 3 / 4 + now->run;
	old->wait = old->wait * 3 / 4 + now->wait;
}

/*
 * Estimates how long processes that ended unmeasured waited, given that they ran for @run. Uses the
 * recent wait/run ratio of the set, preferably that of new processes, because the parents that
 * start them hardly run at all.
 */
static uint64_t estimate_wait(const struct demand *d, uint64_t run)
{
	const struct sum *s = d->fresh.run >= UNEXPLAINED ? &d->fresh : &d->all;

	return s->run >= UNEXPLAINED ? run * s->wait / s->run : 0;
}

uint32_t cpu_demand_end(struct demand *d, uint32_t used, uint32_t pressure)
{
	struct sum s = prune_and_sum(d);
	uint64_t lost, sum;

	if (d->sample == 1)
		return 0;
	if (s.run + UNEXPLAINED < used && d->sample >= d->retry) {
		s = measure_all(d);
		if (s.run + UNEXPLAINED < used)
			d->retry = d->sample + RETRY;
	}
	decay_and_add(&d->all, &s);
	decay_and_add(&d->fresh, &d->born);
	lost = used > s.run ? used - s.run : 0;
	sum = s.run + s.wait + lost;
	/*
	 * Ignore a small difference: @used and the processes are not measured at quite the same
	 * time, and a little run time can stand for a lot of wait time.
	 */
	if (lost > used / NOISE)
		sum += estimate_wait(d, lost);
	if (sum < used + pressure)
		sum = used + pressure;
	return sum > UINT32_MAX ? UINT32_MAX : (uint32_t)sum;
}
