/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the table of jobs whose home is this node (jobs.h). */
#include "daemon/home/jobs.h"

#include <stdlib.h>

#include "common/fd.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/closer.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/decision.h"
#include "daemon/home/job_numbers.h"
#include "daemon/home/jobs_priv.h"

struct job *jobs_find(struct mosixd *d, uint64_t id)
{
	struct job *j;

	HASH_FIND(hh, d->jobs->table, &id, sizeof(id), j);
	return j;
}

struct job *jobs_first(struct mosixd *d)
{
	return d->jobs->table;
}

struct job *jobs_find_deputy(struct mosixd *d, pid_t pid)
{
	for (struct job *j = d->jobs->table; j; j = j->hh.next)
		if (j->deputy.pid == pid && !job_has_ended(j))
			return j;
	return NULL;
}

unsigned int jobs_count(struct mosixd *d)
{
	return HASH_COUNT(d->jobs->table);
}

unsigned int jobs_count_user(struct mosixd *d, uint32_t uid)
{
	unsigned int n = 0;

	for (struct job *j = d->jobs->table; j; j = j->hh.next)
		n += j->spec && j->spec->uid == uid;
	return n;
}

int jobs_next_move(struct mosixd *d, uint64_t *ret)
{
	return job_numbers_next(&d->jobs->move_numbers, ret);
}

struct job *job_add(struct mosixd *d, uint64_t id)
{
	struct job *j = calloc(1, sizeof(*j));

	if (!j)
		return NULL;
	j->d = d;
	j->id = id;
	j->life.state = LIFE_STARTING;
	j->copy.job = id;
	j->deputy.pidfd = j->start.bundle = -1;
	HASH_ADD(hh, d->jobs->table, id, sizeof(j->id), j);
	return j;
}

void job_drop(struct job *j)
{
	struct jobs *js = j->d->jobs;

	j->life.state = LIFE_GONE;
	PUBLISH(j->d, job_dropped, j);
	HASH_DEL(js->table, j);
	if (j->client)
		j->client->job = NULL;
	j->client = NULL;
	ev_io_stop(j->d->loop, &j->deputy_died);
	ev_timer_stop(j->d->loop, &j->start.timer);
	j->next_dropped = js->dropped;
	js->dropped = j;
	ev_prepare_start(j->d->loop, &js->after_event);
}

static void job_free(struct job *j)
{
	process_close(&j->deputy);
	closer_take(j->start.bundle, j->spec ? j->spec->uid : 0);
	free(j->start.first_input.data);
	msg_free(j->spec);
	msg_free(j->end.delayed);
	decisions_done(j);
	free(j->twins.pids);
	free(j->move.request);
	free(j->move.problem);
	cpu_done(&j->cpu_features);
	cpu_done(&j->former_cpu);
	free(j);
}

void jobs_free_dropped(struct ev_loop *loop, struct ev_prepare *w, int revents)
{
	struct jobs *js = w->data;

	ev_prepare_stop(loop, w);
	while (js->dropped) {
		struct job *j = js->dropped;

		js->dropped = j->next_dropped;
		job_free(j);
	}
}

bool job_is_starting(const struct job *j)
{
	return life_has(&j->life, LIFE_IS_STARTING);
}

bool job_is_under_way(const struct job *j)
{
	return life_has(&j->life, LIFE_IS_UNDER_WAY);
}

bool job_has_ended(const struct job *j)
{
	return life_has(&j->life, LIFE_HAS_ENDED);
}

bool job_runs(const struct job *j)
{
	return life_has(&j->life, LIFE_RUNS);
}

bool job_is_active(const struct job *j)
{
	return job_runs(j) && !job_is_frozen(j, JOB_HELD);
}

bool job_is_moving(const struct job *j)
{
	return j->life.state == LIFE_MOVING;
}

bool job_is_parked(const struct job *j)
{
	return life_has(&j->life, LIFE_IS_PARKED);
}

bool job_is_sought(const struct job *j)
{
	return life_has(&j->life, LIFE_IS_SOUGHT);
}

bool job_awaits_recovery(const struct job *j)
{
	return life_has(&j->life, LIFE_AWAITS_RECOVERY);
}

uint64_t job_freezes_with(const struct job *j)
{
	return j->spec->queue && j->spec->queue->leader ? j->spec->queue->leader : j->spec->parent;
}

bool job_is_frozen(const struct job *j, unsigned int reasons)
{
	const struct job *parent = jobs_find(j->d, job_freezes_with(j));
	unsigned int freezes = j->life.freezes;

	if (parent && parent->life.freezes & LIFE_FROZEN_BY_USER)
		freezes |= LIFE_FROZEN_WITH_FAMILY;
	return freezes & reasons;
}

bool job_looks_unstarted(const struct job *j)
{
	return j->spec->queue && j->record.withholds_start;
}

bool job_may_start_again(const struct job *j)
{
	return j->end.never_ran == NEVER_RAN_FOR_NODE || j->end.never_ran == NEVER_RAN_FOR_HOME;
}
