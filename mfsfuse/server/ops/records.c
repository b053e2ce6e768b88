/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps records from failing, and refuses those after a failure; see records.h. */
#include "mfsfuse/server/ops/records.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/array.h"
#include "common/fail_point.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/disk_room.h"
#include "mfsfuse/server/delegation/mirrors.h"

#define FREE_INODES_MIN 4096u

static bool has_room(const struct request *rq, int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_uid == rq->h.uid && st.st_size <= MFS_MIRROR_BYTES &&
	       disk_has_room(fd, FREE_INODES_MIN);
}

static bool may_be_append_only(int dir)
{
	struct statx st;

	return statx(dir, "", AT_EMPTY_PATH, 0, &st) < 0 || st.stx_attributes & STATX_ATTR_APPEND;
}

void records_grant(const struct request *rq, int dir, int fd, const struct mfs_fh *fh,
		   struct reply *rp)
{
	struct statvfs v;

	if (rq->h.op != MFS_OP_CREATE || !(rq->h.flags & MFS_FLAG_HAS_LOG) ||
	    !(rp->h.b & MFS_GRANT_WRITES) || fh->kind != MFS_FH_HANDLE || !has_room(rq, fd))
		return;
	rp->h.b |= MFS_GRANT_RECORDS;
	if (!(rp->h.b & MFS_GRANT_MIRROR))
		return;
	mirror_grant_sole(rq, fh, rp);
	if (fstatvfs(fd, &v) == 0 && !(v.f_flag & ST_NOEXEC))
		rp->h.b |= MFS_GRANT_EXEC;
	/* With a granted name, the directory was watched before the creation proved the right. */
	if (rp->h.b & (MFS_GRANT_NAME | MFS_GRANT_OWN) && !may_be_append_only(dir))
		rp->h.b |= MFS_GRANT_WRITABLE;
	lone_changer_grant(rq, dir, rp);
}

void records_check_room(const struct request *rq, int fd, struct reply *rp)
{
	if (!(rp->h.b & MFS_GRANT_SOLE) || has_room(rq, fd))
		return;
	rp->h.b &= ~(uint64_t)MFS_GRANT_SOLE;
	mirror_end_sole(rq);
}

static bool has_failed(const struct request *rq)
{
	LOCK_SCOPE(&rq->s->lock);
	for (size_t i = 0; i < ARRAY_SIZE(rq->s->failed_jobs); i++)
		if (rq->s->failed_jobs[i] == rq->h.err)
			return true;
	return false;
}

int record_check(const struct request *rq)
{
	if (!(rq->h.flags & MFS_FLAG_RECORD))
		return 0;
	return !rq->h.err || has_failed(rq) ? -ECANCELED : FAIL_POINT("mfs/apply");
}

void record_note(const struct request *rq, const struct reply *rp, int result)
{
	struct session *s = rq->s;

	if (!(rq->h.flags & MFS_FLAG_RECORD) || result == -ECANCELED ||
	    (result == 0 && (rq->h.op != MFS_OP_WRITE || rp->h.a == rq->h.len)))
		return;
	LOCK_SCOPE(&s->lock);
	s->failed_jobs[s->failed_jobs_next++ % ARRAY_SIZE(s->failed_jobs)] = rq->h.err;
}
