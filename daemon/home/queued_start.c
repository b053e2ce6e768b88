/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Makes a struct job of a job that has waited in the queue (daemon/queue/turns.h), in order to
 * start it or to report its end. See jobs.h.
 */
#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/saved/parking.h"

static uint64_t journal_of(const struct job *j)
{
	const struct node *n = nodes_find(j->d, j->copy.node);

	return n && node_info(n) ? node_info(n)->journal : 0;
}

int job_start_granted(struct mosixd *d, struct client *c, Mosix__JobStart *m, int *bundle,
		      const struct job_turn *turn, struct err *e)
{
	const struct balance_decision none = {.reason = BALANCE_NOTHING};
	struct job *j = NULL;
	int r;

	/* The mounts of this node may have changed since the submission. */
	r = c ? 0 : job_spec_complete(d, m->spec, e);
	if (r == 0)
		r = job_pids_choose(m, e);
	if (r == 0)
		r = job_create(d, c, m, nodes_find(d, turn->node), &none, &j, e);
	if (r != 0)
		return r;
	j->copy.gen = turn->gen;
	j->queued = (struct job_queued){.grant = turn->grant, .node_journal = journal_of(j)};
	job_launch(j, c, bundle, &none);
	return 0;
}

void job_note_node(struct job *j)
{
	if (!j->spec->queue)
		j->queued.node_journal = journal_of(j);
}

int job_note_start(struct job *j)
{
	const uint64_t before = j->queued.node_journal;

	if (j->state == MOSIX__JOB_STATE__JOB_STARTING)
		job_note_node(j);
	return j->queued.node_journal == before ? 0 : job_write_record(j);
}

enum reconcile_start job_judge_start(const struct job *j, const struct node *n)
{
	return reconcile_start((struct reconcile_path){j->start.epoch, j->queued.node_journal},
			       (struct reconcile_path){n ? n->link_epoch : 0, journal_of(j)});
}

void job_note_missing(struct job *j, enum reconcile_start start)
{
	if (job_is_parked(j))
		parking_on_copy_missing(j, journal_of(j));
	j->never_ran |= j->state == MOSIX__JOB_STATE__JOB_STARTING && start == RECONCILE_START_LOST;
}

bool job_looks_unstarted(const struct job *j)
{
	return j->spec->queue && j->record.withholds_start;
}

int job_end_unstarted(struct mosixd *d, struct client *c, Mosix__JobSpec *spec, uint32_t status,
		      const char *why)
{
	struct job *j = job_add(d, spec->job);

	if (!j) {
		msg_free(spec);
		return -ENOMEM;
	}
	msg_free(steal_ptr(spec->network)); /* it has got no address */
	j->spec = spec;
	j->never_ran = true;
	j->start_time = (uint64_t)time(NULL);
	j->born_usec = clock_usec();
	spec_command(spec, j->command, sizeof(j->command));
	if (c && !c->job)
		deputy_attach(j, c);
	job_end_start(j, status, why);
	return 0;
}
