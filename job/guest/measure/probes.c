/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts the probes that are due, and keeps their results; see probes.h. */
#include "job/guest/measure/probes.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "ckpt/memory/write_rate.h"
#include "ckpt/worker/protocol.h"
#include "common/clock.h"
#include "common/system/cgroup.h"
#include "job/container/job_spec.h"
#include "job/guest/inspector.h"
#include "job/guest/measure/open_rate.h"
#include "job/guest/measure/stopped_vfork.h"

#define SMALL_BYTES (64u << 20) /* below this, the fixed cost of a move dominates */
#define WRITES_PAUSE_MS 10000   /* between measurements, and as much again for each GiB */
#define OPENS_PAUSE_MS 5000
#define KERNEL_LEAST 20 /* thousandths of a CPU: a job with less system time opens few files */
#define MEASURE_SECONDS 50
#define VFORK_SECONDS 2 /* for stopped children to reach their programs */

struct probe {
	struct inspector inspector;
	int64_t next_ms; /* of clock_ms(): the probe does not start earlier */
};

struct probes {
	const struct job_copy *copy;
	struct probe writes, opens, vforks;
	struct write_rate write_rate; /* as last measured; zeros before that */
	uint32_t open_rate;           /* files per second, likewise */
};

/*
 * Ends the probe. Returns false if it has no result or the job is frozen: that says nothing about
 * the cost of its next move.
 */
static bool probe_end(const struct probes *p, struct probe *one, const void *answer)
{
	inspector_stop(&one->inspector);
	return answer && !cgroup_is_frozen(p->copy->cgroup);
}

static bool probe_is_due(const struct probes *p, const struct probe *one)
{
	return !inspector_is_busy(&one->inspector) && clock_ms() >= one->next_ms &&
	       job_copy_state(p->copy) == MOSIX__GUEST_STATE__GUEST_RUNNING;
}

/* ------------------------------------------------------------------ memory */

static int measure_writes(const struct job_copy *c, const void *question, void *ret)
{
	char path[PATH_MAX];
	struct stat shm = {0};

	snprintf(path, sizeof(path), "%s/ext/" ENGINE_SHM_KEY, c->container.dir);
	(void)stat(path, &shm);
	return write_rate_measure(c->cgroup, shm.st_dev, ret);
}

static const struct inspection writes_inspection = {"mosix-writes", measure_writes, 0,
						    sizeof(struct write_rate), INSPECTOR_READS};

static void on_writes(void *arg, void *answer)
{
	struct probes *p = arg;

	if (probe_end(p, &p->writes, answer))
		memcpy(&p->write_rate, answer, sizeof(p->write_rate));
}

/* ------------------------------------------------------------------ files */

static int measure_opens(const struct job_copy *c, const void *question, void *ret)
{
	const struct file_user user = job_spec_user(c->spec);

	return open_rate_measure(c->init, &user, ret);
}

static const struct inspection opens_inspection = {"mosix-opens", measure_opens, 0,
						   sizeof(uint32_t), INSPECTOR_WATCHES};

static void on_opens(void *arg, void *answer)
{
	struct probes *p = arg;

	if (probe_end(p, &p->opens, answer))
		memcpy(&p->open_rate, answer, sizeof(p->open_rate));
}

/* ------------------------------------------------------------------ stops */

static int finish_vforks(const struct job_copy *c, const void *question, void *ret)
{
	return stopped_vfork_finish(c->cgroup);
}

static const struct inspection vforks_inspection = {"mosix-vfork", finish_vforks, 0, 0,
						    INSPECTOR_TRACES};

static void on_vforks_finished(void *arg, void *answer)
{
	struct probes *p = arg;

	probe_end(p, &p->vforks, answer);
}

/* ------------------------------------------------------------------ all */

void probes_start(struct probes *p, const struct usage_numbers *n, bool has_stopped_vfork)
{
	if (has_stopped_vfork && probe_is_due(p, &p->vforks))
		inspector_ask(&p->vforks.inspector, &vforks_inspection, NULL, VFORK_SECONDS,
			      on_vforks_finished);
	/* The other probes estimate the cost of a move, and the root of a family makes none. */
	if (p->copy->spec->spread)
		return;
	if (n->rss >= SMALL_BYTES && probe_is_due(p, &p->writes)) {
		p->writes.next_ms = clock_ms() + WRITES_PAUSE_MS * (int64_t)(1 + (n->rss >> 30));
		inspector_ask(&p->writes.inspector, &writes_inspection, NULL, MEASURE_SECONDS,
			      on_writes);
	}
	if (n->in_kernel < KERNEL_LEAST) {
		p->open_rate = 0;
	} else if (job_copy_is_at_home(p->copy) && probe_is_due(p, &p->opens)) {
		p->opens.next_ms = clock_ms() + OPENS_PAUSE_MS;
		inspector_ask(&p->opens.inspector, &opens_inspection, NULL, MEASURE_SECONDS,
			      on_opens);
	}
}

void probes_stop_measuring(struct probes *p)
{
	inspector_stop(&p->writes.inspector);
	inspector_stop(&p->opens.inspector);
}

bool probes_is_tracing(const struct probes *p)
{
	return inspector_is_busy(&p->vforks.inspector);
}

void probes_report(const struct probes *p, Mosix__GuestStats *m)
{
	m->has_copyable = m->has_written = m->has_open_rate = true;
	m->copyable = p->write_rate.copyable;
	m->written = p->write_rate.written;
	m->open_rate = p->open_rate;
}

struct probes *probes_new(const struct job_copy *copy)
{
	struct probes *p = malloc(sizeof(*p));

	if (!p)
		return NULL;
	*p = (struct probes){.copy = copy};
	p->writes = p->opens = p->vforks = (struct probe){.inspector = {.copy = copy, .arg = p}};
	return p;
}
