/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures now and then how fast a large job writes its memory (ckpt/memory/write_rate.h), and how
 * many files a job opens at home (open_rate.h). Inspectors do it (inspector.h). A third one
 * completes a stop that hangs in vfork() (stopped_vfork.h).
 */
#include <string.h>

#include "common/clock.h"
#include "common/system/cgroup.h"
#include "job/container/job_spec.h"
#include "job/guest/guest.h"
#include "job/guest/inspector.h"
#include "job/guest/measure/open_rate.h"
#include "job/guest/measure/stopped_vfork.h"

#define SMALL_BYTES (64u << 20) /* below this, the fixed cost of a move dominates */
#define WRITES_PAUSE_MS 10000   /* between measurements, and as much again for each GiB */
#define OPENS_PAUSE_MS 5000
#define KERNEL_LEAST 20 /* thousandths of a CPU: a job with less system time opens few files */
#define MEASURE_SECONDS 50
#define VFORK_SECONDS 2 /* for stopped children to reach their programs */

static struct probe {
	struct inspector inspector;
	int64_t next_ms; /* of clock_ms(): the probe does not start earlier */
} writes, opens, vforks;

/*
 * Ends the probe. Returns false if it has no result or the job is frozen: that says nothing about
 * the cost of its next move.
 */
static bool probe_end(const struct guest *g, struct probe *p, const void *answer)
{
	inspector_stop(&p->inspector);
	return answer && !cgroup_is_frozen(g->cgroup);
}

static bool probe_is_due(const struct guest *g, const struct probe *p)
{
	return !inspector_is_busy(&p->inspector) && clock_ms() >= p->next_ms &&
	       g->state == MOSIX__GUEST_STATE__GUEST_RUNNING && !guest_late_is_pending(g);
}

/* ------------------------------------------------------------------ memory */

static int measure_writes(struct guest *g, const void *question, void *ret)
{
	return write_rate_measure(g->cgroup, ret);
}

static const struct inspection writes_inspection = {"mosix-writes", measure_writes, 0,
						    sizeof(struct write_rate)};

static void on_writes(struct guest *g, void *answer)
{
	if (probe_end(g, &writes, answer))
		memcpy(&g->write_rate, answer, sizeof(g->write_rate));
}

/* ------------------------------------------------------------------ files */

static int measure_opens(struct guest *g, const void *question, void *ret)
{
	const struct file_user user = job_spec_user(g->spec);

	return open_rate_measure(g->init, &user, ret);
}

static const struct inspection opens_inspection = {"mosix-opens", measure_opens, 0,
						   sizeof(uint32_t)};

static void on_opens(struct guest *g, void *answer)
{
	if (probe_end(g, &opens, answer))
		memcpy(&g->open_rate, answer, sizeof(g->open_rate));
}

/* ------------------------------------------------------------------ stops */

static int finish_vforks(struct guest *g, const void *question, void *ret)
{
	return stopped_vfork_finish(g->cgroup);
}

static const struct inspection vforks_inspection = {"mosix-vfork", finish_vforks, 0, 0};

static void on_vforks_finished(struct guest *g, void *answer)
{
	probe_end(g, &vforks, answer);
}

/* ------------------------------------------------------------------ all */

void guest_probes_start(struct guest *g, const struct usage_numbers *n, bool has_stopped_vfork)
{
	if (has_stopped_vfork && probe_is_due(g, &vforks))
		inspector_ask(&vforks.inspector, g, &vforks_inspection, NULL, VFORK_SECONDS,
			      on_vforks_finished);
	if (n->rss >= SMALL_BYTES && probe_is_due(g, &writes)) {
		writes.next_ms = clock_ms() + WRITES_PAUSE_MS * (int64_t)(1 + (n->rss >> 30));
		inspector_ask(&writes.inspector, g, &writes_inspection, NULL, MEASURE_SECONDS,
			      on_writes);
	}
	if (n->in_kernel < KERNEL_LEAST) {
		g->open_rate = 0;
	} else if (strcmp(g->tree, "/") == 0 && probe_is_due(g, &opens)) {
		opens.next_ms = clock_ms() + OPENS_PAUSE_MS;
		inspector_ask(&opens.inspector, g, &opens_inspection, NULL, MEASURE_SECONDS,
			      on_opens);
	}
}

void guest_probes_stop_measuring(void)
{
	inspector_stop(&writes.inspector);
	inspector_stop(&opens.inspector);
}

bool guest_probes_is_tracing(void)
{
	return inspector_is_busy(&vforks.inspector);
}
