/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the table of jobs whose home is this node (jobs.h). */
#include "daemon/home/jobs.h"

#include <assert.h>
#include <stdlib.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/clients.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/decision.h"
#include "daemon/home/deputy/input_relay.h"
#include "daemon/home/family.h"
#include "daemon/home/job_numbers.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/job_search.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/saved/parking.h"
#include "daemon/home/start/arguments.h"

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
		if (j->deputy.pid == pid && j->state != MOSIX__JOB_STATE__JOB_ENDED)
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

bool job_is_active(const struct job *j)
{
	return j->state == MOSIX__JOB_STATE__JOB_RUNNING && !j->search && !family_is_frozen(j) &&
	       !j->awaits_memory && !job_is_parked(j) && !j->checkpoints.awaits_recovery;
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
	j->copy.job = id;
	j->deputy.pidfd = j->start.bundle = -1;
	HASH_ADD(hh, d->jobs->table, id, sizeof(j->id), j);
	return j;
}

static const char *state_name(Mosix__JobState state)
{
	static const char *const names[] = {
		[MOSIX__JOB_STATE__JOB_STARTING] = "starting",
		[MOSIX__JOB_STATE__JOB_RUNNING] = "running",
		[MOSIX__JOB_STATE__JOB_ENDED] = "ended",
	};

	/* A record may hold any number. */
	return (size_t)state < ARRAY_SIZE(names) ? names[state] : "unknown";
}

void job_set_state(struct job *j, Mosix__JobState state)
{
	if (state == j->state)
		return;
	assert(j->state != MOSIX__JOB_STATE__JOB_ENDED);
	log_debug("Job %s: %s -> %s", jobid_str(j->id).s, state_name(j->state), state_name(state));
	j->state = state;
}

void job_drop(struct job *j)
{
	job_search_end(j);
	PUBLISH(j->d, job_dropped, j);
	input_relay_reset(j);
	job_pids_forget(j);
	job_charge_bytes(j, 0);
	HASH_DEL(j->d->jobs->table, j);
	ev_io_stop(j->d->loop, &j->deputy_died);
	ev_timer_stop(j->d->loop, &j->start.timer);
	process_close(&j->deputy);
	if (j->client)
		j->client->job = NULL;
	fd_close(j->start.bundle);
	msg_free(j->spec);
	decisions_done(j);
	free(j->move.request);
	free(j->move.problem);
	checkpoints_done(j);
	cpu_done(&j->cpu_features);
	free(j);
}

bool job_looks_unstarted(const struct job *j)
{
	return j->spec->queue && j->record.withholds_start;
}
