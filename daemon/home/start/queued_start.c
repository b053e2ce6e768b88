/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts a waiting job, or reports its end; see queued_start.h. */
#include "daemon/home/start/queued_start.h"

#include <errno.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/job_pids.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/life.h"
#include "daemon/home/start/spec.h"
#include "daemon/home/start/start.h"
#include "daemon/home/start/start_order.h"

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
	j->queued = (struct job_queued){.grant = turn->grant, .node_journal = job_node_journal(j)};
	job_launch(j, c, bundle, &none);
	return 0;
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
	job_note_never_ran(j, NEVER_RAN_FOR_NODE);
	j->start_time = (uint64_t)time(NULL);
	j->born_usec = clock_usec();
	spec_command(spec, j->command, sizeof(j->command));
	if (c && !c->job)
		deputy_attach(j, c);
	JOB_STEP(j, START_FAILED, .status = status, .text = why);
	return 0;
}
