/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Converts a job's need from and to messages; see need.h. */
#include "daemon/copies/need.h"

#include <string.h>
#include <sys/param.h>

#include "daemon/copies/copies.h"
#include "daemon/sample/sample.h"

static int32_t clamp_priority(int32_t priority)
{
	return MAX(-PRIORITY_MAX, MIN(priority, PRIORITY_MAX));
}

struct need need_from_wire(const Mosix__Need *m)
{
	struct need n = {0};

	if (!m)
		return n;
	n = (struct need){.uid = m->uid,
			  .gpus = MIN(m->gpus, CARDS_MAX),
			  .cpus = MIN(m->cpus, NEED_CPUS_MAX),
			  .memory_mib = m->memory_mib,
			  .limit_s = m->limit_s,
			  .priority = clamp_priority(m->priority),
			  .rank = clamp_priority(m->rank),
			  .job_class = m->job_class <= JOB_CLASS_MAX ? m->job_class : 0};
	strlcpy(n.gpu_model, m->gpu_model ? m->gpu_model : "", sizeof(n.gpu_model));
	return n;
}

struct need need_of_spec(const Mosix__JobSpec *s)
{
	/* The memory of a root is meant for each of its children. */
	Mosix__Need m = {.uid = s->uid,
			 .memory_mib = s->spread ? 0 : mib(s->memory_hint),
			 .limit_s = s->time_limit,
			 .job_class = s->job_class};

	if (s->queue) {
		m.cpus = MAX(s->queue->cpus, 1);
		m.priority = s->queue->priority;
		m.rank = s->queue->rank;
		m.gpus = s->queue->gpus;
		m.gpu_model = s->queue->gpu_model;
	}
	return need_from_wire(&m);
}

Mosix__Need need_to_wire(const struct need *n)
{
	Mosix__Need m = MOSIX__NEED__INIT;

	m.has_uid = m.has_cpus = m.has_memory_mib = m.has_limit_s = true;
	m.has_priority = m.has_rank = m.has_job_class = true;
	m.uid = n->uid;
	m.cpus = n->cpus;
	m.memory_mib = n->memory_mib;
	m.limit_s = n->limit_s;
	m.priority = n->priority;
	m.rank = n->rank;
	m.job_class = n->job_class;
	m.has_gpus = n->gpus != 0;
	m.gpus = n->gpus;
	m.gpu_model = *n->gpu_model ? (char *)n->gpu_model : NULL;
	return m;
}

void cards_from_wire(const Mosix__NodeInfo *info, struct cards *ret)
{
	memset(ret, 0, sizeof(*ret));
	for (size_t i = 0; i < info->n_gpus; i++) {
		const Mosix__Gpu *g = info->gpus[i];

		if (g->slot >= CARDS_MAX)
			continue;
		ret->present |= UINT64_C(1) << g->slot;
		strlcpy(ret->models[g->slot], g->model, CARD_MODEL_SIZE);
	}
}
