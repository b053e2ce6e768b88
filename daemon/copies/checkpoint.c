/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Relays checkpoint and lease messages between a guest on this node and the job's home. While the
 * guest saves a checkpoint it owns the cgroup freezer.
 */
#include <errno.h>
#include <sys/param.h>

#include "common/job_id.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies_priv.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"

static void refuse_checkpoint(struct mosixd *d, uint64_t job, uint64_t req, const char *why)
{
	Mosix__CheckpointResult m = MOSIX__CHECKPOINT_RESULT__INIT;

	m.has_req = m.has_job = m.has_cause = true;
	m.cause = CAUSE_BUSY;
	m.req = req;
	m.job = job;
	m.error = (char *)why;
	(void)node_send(d, jobid_home(job), MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT, &m.base);
}

/* Returns why the copy cannot be saved now, or NULL. */
static const char *save_obstacle(const struct copy *c)
{
	if (!c || !c->conn)
		return "The job's guest process does not answer; try again";
	return c->checkpoint_req || c->frozen_for_dead_home || c->ends_with_node
		       ? "The job is busy; try again"
		       : NULL;
}

/* An eighth is left out, because other programs vary and the sizes of jobs are estimates. */
static uint64_t grantable_bytes(struct mosixd *d)
{
	const struct sample_headroom h = sample_read_headroom(d);
	const uint32_t reserve_mib = load_reserve_mib(h.total_mib, d->config.conf.memory_reserve);
	uint64_t room_mib = h.free_mib;

	for (const struct copy *c = copies_first(d); c; c = c->hh.next)
		if (!c->exit_report && !c->discarded)
			room_mib += mib(c->rss - MIN(c->rss, copy_read_swapped_bytes(c)));
	room_mib = MIN(room_mib, h.total_mib) * 7 / 8;
	return (room_mib - MIN(room_mib, reserve_mib)) << 20;
}

int copies_on_checkpoint_request(struct mosixd *d, uint32_t from, Mosix__CheckpointRequest *m)
{
	struct copy *c = copies_find(d, m->job, m->gen);
	const char *obstacle = save_obstacle(c);

	if (jobid_home(m->job) != from || (!m->req && (m->path || !m->family_step)))
		return -EPROTO;
	if (!m->path && m->family_step) {
		if (c && c->checkpoint_req == m->req)
			(void)copy_send(c, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m->base);
	} else if (!m->path) {
		if (c && c->checkpoint_req == m->req)
			copy_cancel_save(c);
	} else if (obstacle) {
		refuse_checkpoint(d, m->job, m->req, obstacle);
	} else {
		if (m->parking) {
			m->parking->has_room = true;
			m->parking->room = grantable_bytes(d);
		}
		c->checkpoint_req = m->req;
		copy_usage_on_change(c);
		(void)copy_send(c, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m->base);
	}
	return 0;
}

void copy_cancel_save(struct copy *c)
{
	Mosix__CheckpointRequest m = MOSIX__CHECKPOINT_REQUEST__INIT;

	if (!c->checkpoint_req ||
	    copy_send(c, MOSIX__MSG_TYPE__MSG_CHECKPOINT_REQUEST, &m.base) == 0)
		return;
	refuse_checkpoint(c->d, c->key.job, c->checkpoint_req,
			  "The job has ended or left its node");
	c->checkpoint_req = 0;
}

int copy_on_checkpoint_result(struct copy *c, const Mosix__CheckpointResult *m)
{
	if (m->job != c->key.job)
		return -EPROTO;
	if (!m->more && m->req == c->checkpoint_req) {
		c->checkpoint_req = 0;
		if (c->settings.frozen)
			copy_apply_freezer(c);
		else if (c->is_thaw_due)
			copy_set_awaits_memory(c, false);
	}
	(void)node_send(c->d, jobid_home(m->job), MOSIX__MSG_TYPE__MSG_CHECKPOINT_RESULT, &m->base);
	return 0;
}

int copy_on_lease_request(struct copy *c, const Mosix__Lease *m)
{
	if (m->job != c->key.job || m->gen != c->key.gen)
		return -EPROTO;
	(void)node_send(c->d, jobid_home(m->job), MOSIX__MSG_TYPE__MSG_LEASE_REQUEST, &m->base);
	return 0;
}

int copies_on_lease_grant(struct mosixd *d, uint32_t from, Mosix__Lease *m)
{
	struct copy *c = copies_find(d, m->job, m->gen);

	if (jobid_home(m->job) != from)
		return -EPROTO;
	if (c)
		(void)copy_send(c, MOSIX__MSG_TYPE__MSG_LEASE_GRANT, &m->base);
	return 0;
}
