/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends OP_ABANDON, and ignores the answers; see former_job.h. */
#include "daemon/home/saved/former_job.h"

#include "daemon/cluster/nodes.h"
#include "daemon/home/jobs.h"

void former_job_abandon(const struct job *j)
{
	Mosix__Request request = MOSIX__REQUEST__INIT;
	Mosix__Forward m = MOSIX__FORWARD__INIT;

	if (!j->spec->former_job)
		return;
	request.has_op = request.has_job = m.has_uid = true;
	request.op = MOSIX__REQUEST_OP__OP_ABANDON;
	request.job = j->spec->former_job;
	m.uid = j->spec->uid;
	m.request = &request;
	for (const struct node *n = nodes_first(j->d); n; n = n->hh.next)
		if (node_is_reachable(n))
			(void)node_send(j->d, n->number, MOSIX__MSG_TYPE__MSG_FORWARD, &m.base);
}
