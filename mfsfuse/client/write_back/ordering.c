/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements ordering.h. */
#include "mfsfuse/client/write_back/ordering.h"

#include <fcntl.h>

#include "common/change_log/rules.h"
#include "common/job_id.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/watchdog_sleep.h"
#include "mfsfuse/client/cache/cached_files.h"
#include "mfsfuse/client/cache/delegations.h"
#include "mfsfuse/client/rules/own_changes.h"
#include "mfsfuse/client/write_back/job_logs.h"

/* The server runs these after the entries on their mount, and they tell nobody anything. */
static bool only_looks(const struct call *c)
{
	switch (c->h.op) {
	case MFS_OP_OPEN:
		return !(c->h.a & O_TRUNC);
	case MFS_OP_LOOKUP:
	case MFS_OP_GETATTR:
	case MFS_OP_GETXATTR:
	case MFS_OP_ACCESS:
	case MFS_OP_READLINK:
	case MFS_OP_READ:
	case MFS_OP_REOPEN:
	case MFS_OP_OPENDIR:
	case MFS_OP_READDIR:
	case MFS_OP_LIST:
		return true;
	default:
		return false;
	}
}

void order_call_begins(struct call *c)
{
	bool is_for_home;

	if (!c->log && !c->rec && job_logs_are_busy())
		c->log = job_log_find(c->pid ? caller_job(c->pid) : c->job);
	if (!c->log || c->rec)
		return;
	is_for_home = !c->peer->view && c->peer->number == jobid_home(c->log->job);
	/* Another mount of home may show the same files. */
	if (only_looks(c) && (!is_for_home || c->h.node.mount == c->log->mount)) {
		job_log_putp(&c->log);
		return;
	}
	if (!is_for_home)
		c->log->holds_other_peers = true;
	c->log_mark = change_log_mark(c->log->shared);
}

bool order_address(struct call *c)
{
	struct inode *i = c->h.op == MFS_OP_LINK || c->h.op == MFS_OP_COPY ? c->inode2 : c->inode;
	struct file *f;

	if (!i || !inode_handle_is_unborn(&c->h.node))
		return true;
	f = i->files && i->files->is_unborn ? i->files : NULL;
	if (f && c->h.op != MFS_OP_GETATTR)
		return false;
	if (!f)
		c->h.node = inode_handle(i);
	else if (!c->pinned)
		call_set_file(c, f);
	mfs_hdr_pack(&c->h, c->frame.bytes);
	return true;
}

/* After a failure mosixd kills the job, whose files and locks must still end. */
bool order_is_held(const struct call *c)
{
	if (!c->log || change_log_has_reached(c->log->shared, c->log_mark))
		return false;
	return !c->log->shared->has_failed || (c->req && c->h.op != MFS_OP_FLUSH);
}

bool order_is_refused(const struct call *c)
{
	return c->awaits_turn && order_is_held(c) && c->log->shared->has_failed;
}

/* The call opens or changes a new file in another way, so no further change to it may enter. */
static void end_new_files(const struct call *c)
{
	if (c->inode)
		c->inode->logged = NULL;
	if (c->inode2)
		c->inode2->logged = NULL;
}

/*
 * After an ordinary OPEN home may lease the file. A REOPEN that waits for that lease must not hold
 * up our answer to the recall, so it goes ahead of later requests only while the file is own.
 */
static void follow_own_file(struct call *c)
{
	if (c->h.op == MFS_OP_OPEN && c->inode)
		own_changes_disown(&c->inode->grants);
	if (c->h.op == MFS_OP_REMOVE && c->inode2)
		cached_file_end(c->inode2);
	if (c->h.op != MFS_OP_REOPEN || !c->file || !c->file->log)
		return;
	c->must_arrive = true;
	if (own_changes_are_of(&c->file->inode->grants, c->file->job, deleg_clock()))
		c->h.flags |= MFS_FLAG_BEHIND | MFS_FLAG_MIRRORED;
	mfs_hdr_pack(&c->h, c->frame.bytes);
}

bool order_admit(struct call *c)
{
	const bool is_addressed = order_address(c);

	follow_own_file(c);
	if (c->h.flags & MFS_FLAG_RECORD)
		return true;
	if (c->h.op == MFS_OP_OPEN || !only_looks(c))
		end_new_files(c);
	if (c->rec)
		return true;
	if (c->log && c->log->shared->has_failed && !c->awaits_turn)
		watchdog_kick();
	return is_addressed && !order_is_held(c);
}
