/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stops local writers at a gate, and asks the lone mapper to share; see lone_mappers.h. */
#include "mfsfuse/server/sharing/lone_mappers.h"

#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/changes/gate_call.h"
#include "mfsfuse/server/sharing/questions.h"
#include "mfsfuse/server/sharing/uses.h"
#include "mfsfuse/server/sharing/writers.h"

static bool is_lone_mapper(struct session *s, const void *arg, struct mfs_fh *ret)
{
	const struct lone_mapper *lone = arg;

	*ret = lone->node;
	return s == lone->s;
}

void lone_mapper_end(const struct session *s, int fd)
{
	const struct lone_mapper lone = writers_begin_sharing(s, fd);

	if (!lone.s)
		return;
	(void)questions_ask(MFS_ASK_SHARE, 0, is_lone_mapper, &lone);
	writers_end_sharing(fd);
}

static bool needs_decision(const struct gate_event *event)
{
	return gate_call_access(event->tid, event->fd) != GATE_READS;
}

static bool decide(const struct gate_event *event)
{
	lone_mapper_end(NULL, event->fd);
	return true;
}

static struct gate gate = {
	.needs_decision = needs_decision,
	.decide = decide,
	.waits_for_leases = true, /* for the brief lease of lease_is_alone() */
	.is_evictable = true,
	.fan = -1,
};

void lone_mappers_start(void)
{
	gate_start(&gate);
}

void lone_mappers_release(int fd)
{
	gate_unwatch(&gate, fd);
}

/* The search comes last: it finds the writers that have passed before the gate was there. */
bool lone_mapper_begin(const struct served_file *f)
{
	const enum lone_claim claim = writer_claim_lone(f->writer, &f->node);
	bool is_gated;

	if (claim != LONE_CLAIMED)
		return claim == LONE_HELD;
	is_gated = f->is_remote || gate_watch(&gate, f->fd);
	return writer_confirm_lone(f->writer, is_gated && !uses_may_have_local_writer(f->fd));
}
