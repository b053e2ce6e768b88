/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Dispatches the server's requests to their operations, and counts them. */
#include "mfsfuse/server/ops/table.h"

#include <errno.h>

#include "common/job_id.h"
#include "common/mfs/lost_copies.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/file_shares.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/files/exports.h"
#include "mfsfuse/server/files/open_files.h"
#include "mfsfuse/server/inotify/file_events.h"
#include "mfsfuse/server/ops/handlers.h"
#include "mfsfuse/server/ops/working_directories.h"
#include "mfsfuse/server/session/cached_replies.h"
#include "mfsfuse/server/session/fleeting_files.h"
#include "mfsfuse/server/sharing/questions.h"
#include "mfsfuse/server/tracker/requests.h"
#include "mfsfuse/server/tracker/watch.h"

enum {
	NO_REPLY = 1,
	ONCE = 2,    /* a second run would fail or have another effect */
	NO_USER = 4, /* concerns only the session, and must not wait for the user database */
	OPENS = 8,   /* adds an open file */
	LOCKS = 16,  /* may wait for a lock, or end such a wait */
};

static int op_ping(struct request *rq, struct reply *rp)
{
	struct unpacker in = {.data = rq->body, .len = rq->h.len};

	LOCK_SCOPE(&rq->s->lock);
	while (in.len >= sizeof(uint64_t))
		cached_replies_remove(rq->s, unpack_u64(&in));
	return 0;
}

static const struct {
	const char *name;
	int (*run)(struct request *rq, struct reply *rp);
	unsigned int flags;
} ops[MFS_OP_END] = {
	[MFS_OP_PING] = {"ping", op_ping, NO_USER},
	[MFS_OP_CANCEL] = {"cancel", op_cancel, NO_REPLY},
	[MFS_OP_FORGET] = {"forget", op_forget, NO_USER},
	[MFS_OP_LOOKUP] = {"lookup", op_lookup, 0},
	[MFS_OP_PARENT] = {"parent", op_parent, 0},
	[MFS_OP_GETATTR] = {"getattr", op_getattr, 0},
	[MFS_OP_SETATTR] = {"setattr", op_setattr, ONCE},
	[MFS_OP_READLINK] = {"readlink", op_readlink, 0},
	[MFS_OP_ACCESS] = {"access", op_access, 0},
	[MFS_OP_STATFS] = {"statfs", op_statfs, 0},
	[MFS_OP_MKNOD] = {"mknod", op_mknod, ONCE},
	[MFS_OP_MKDIR] = {"mkdir", op_mkdir, ONCE},
	[MFS_OP_SYMLINK] = {"symlink", op_symlink, ONCE},
	[MFS_OP_LINK] = {"link", op_link, ONCE},
	[MFS_OP_UNLINK] = {"unlink", op_unlink, ONCE},
	[MFS_OP_RMDIR] = {"rmdir", op_rmdir, ONCE},
	[MFS_OP_RENAME] = {"rename", op_rename, ONCE},
	[MFS_OP_OPEN] = {"open", op_open, ONCE | OPENS},
	[MFS_OP_CREATE] = {"create", op_create, ONCE | OPENS},
	[MFS_OP_TMPFILE] = {"tmpfile", op_tmpfile, ONCE | OPENS},
	[MFS_OP_REOPEN] = {"reopen", op_reopen, OPENS},
	[MFS_OP_OPENDIR] = {"opendir", op_opendir, ONCE | OPENS},
	[MFS_OP_RELEASE] = {"release", op_release, NO_USER},
	[MFS_OP_READ] = {"read", op_read, 0},
	[MFS_OP_WRITE] = {"write", op_write, ONCE},
	[MFS_OP_READDIR] = {"readdir", op_readdir, 0},
	[MFS_OP_LIST] = {"list", op_list, 0},
	[MFS_OP_PATCH] = {"patch", op_patch, ONCE},
	[MFS_OP_FSYNC] = {"fsync", op_fsync, 0},
	[MFS_OP_FALLOCATE] = {"fallocate", op_fallocate, ONCE},
	[MFS_OP_LSEEK] = {"lseek", op_lseek, 0},
	[MFS_OP_COPY] = {"copy", op_copy, ONCE},
	[MFS_OP_USES] = {"uses", op_uses, 0},
	[MFS_OP_ANSWER] = {"mapped", op_answer, NO_REPLY},
	[MFS_OP_FLUSH] = {"flush", op_flush, ONCE | NO_USER},
	[MFS_OP_SETXATTR] = {"setxattr", op_setxattr, ONCE},
	[MFS_OP_GETXATTR] = {"getxattr", op_getxattr, 0},
	[MFS_OP_LISTXATTR] = {"listxattr", op_listxattr, 0},
	[MFS_OP_REMOVEXATTR] = {"removexattr", op_removexattr, ONCE},
	[MFS_OP_DELEGATE] = {"delegate", op_delegate, NO_USER},
	[MFS_OP_RECALLED] = {"recalled", op_recalled, NO_REPLY},
	[MFS_OP_RETURN] = {"return", op_return, NO_REPLY},
	[MFS_OP_EVENTS] = {"events", op_events, 0},
	[MFS_OP_GETLK] = {"getlk", op_getlk, 0},
	[MFS_OP_SETLK] = {"setlk", op_setlk, LOCKS},
	[MFS_OP_FLOCK] = {"flock", op_flock, LOCKS},
	[MFS_OP_OFFER_LOCKS] = {"offer_locks", op_offer_locks, ONCE},
	[MFS_OP_JOIN_LOCKS] = {"join_locks", op_join_locks, ONCE},
	[MFS_OP_WITNESS] = {"witness", op_witness, 0},
	[MFS_OP_GATHER] = {"gather", op_gather, NO_USER},
	[MFS_OP_WORK_IN] = {"work_in", op_work_in, NO_USER},
};

static atomic_uint_fast64_t counts[MFS_OP_END];

bool op_has_reply(uint16_t op)
{
	return op >= MFS_OP_END || !(ops[op].flags & NO_REPLY);
}

bool op_must_run_once(uint16_t op)
{
	return op < MFS_OP_END && ops[op].flags & ONCE;
}

bool op_can_be_put_aside(uint16_t op)
{
	return op < MFS_OP_END && !(ops[op].flags & (NO_REPLY | NO_USER | LOCKS));
}

static int check_share(const struct request *rq)
{
	if (!(ops[rq->h.op].flags & OPENS))
		return 0;
	return file_shares_check(rq->h.uid, rq->h.op == MFS_OP_REOPEN);
}

static int check_copy(const struct request *rq)
{
	if (!mfs_op_is_change(rq->h.op) || !rq->h.err)
		return 0;
	if (rq->h.home)
		return lost_copy_is_fenced(rq->s->node, jobid_make(rq->h.home, rq->h.err))
			       ? -ECANCELED
			       : 0;
	return lost_copy_exists(rq->s->node, rq->h.err) ? -ECANCELED : 0;
}

static void count_bytes(const struct request *rq, const struct reply *rp)
{
	if (rq->h.op == MFS_OP_READ)
		rq->s->read_bytes += rp->file ? rp->len : rp->out.len;
	else if (rq->h.op == MFS_OP_OPEN)
		rq->s->read_bytes += rp->out.len - MFS_ATTR_SIZE;
	else if (rq->h.op == MFS_OP_WRITE || rq->h.op == MFS_OP_PATCH)
		rq->s->written_bytes += rq->h.len;
}

/* A new mosix-mfs reopens every file. One that is still open keeps its access, whatever changed. */
static bool is_needless_reopen(struct request *rq)
{
	_cleanup_file_ref_ struct file_ref file = {.s = rq->s};

	return rq->h.op == MFS_OP_REOPEN && served_file_get(rq->s, rq->h.file, &file.f) == 0;
}

int request_run(struct request *rq, struct reply *rp)
{
	int r;

	if (rq->h.op >= MFS_OP_END || !ops[rq->h.op].run)
		return -ENOSYS;
	atomic_fetch_add_explicit(&counts[rq->h.op], 1, memory_order_relaxed);
	/*
	 * The server's own work for a request needs the user's identity too: a network file system
	 * ignores capabilities, and may refuse root. An operation that needs to act as the user
	 * repeats this, and reports a failure.
	 */
	if (!(ops[rq->h.op].flags & (NO_REPLY | NO_USER)))
		credentials_raise_as(rq->h.uid, rq->h.gid);
	else
		credentials_raise();
	if (mfs_op_is_change(rq->h.op))
		watch_work_for(rq->h.home ? 0 : rq->h.err);
	r = is_needless_reopen(rq) ? -EEXIST : exports_check(rq);
	if (r == 0)
		r = check_copy(rq);
	if (r == 0)
		r = check_share(rq);
	if (r == 0)
		r = ops[rq->h.op].run(rq, rp);
	if (!(ops[rq->h.op].flags & (NO_REPLY | NO_USER)))
		deleg_catch_up(rq);
	if (r == 0)
		count_bytes(rq, rp);
	if (r == -ESTALE)
		fleeting_note_stale(rq->s);
	rq->s->requests += rq->h.op != MFS_OP_PING && rq->h.op != MFS_OP_WORK_IN;
	return r;
}

const char *op_name(uint16_t op)
{
	return op < MFS_OP_END ? ops[op].name : NULL;
}

uint64_t op_count(uint16_t op)
{
	return atomic_load_explicit(&counts[op], memory_order_relaxed);
}
