/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each session's table of open files; see open_files.h. */
#include "mfsfuse/server/files/open_files.h"

#include <sys/file.h>
#include <unistd.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/file_shares.h"
#include "mfsfuse/server/base/mounts.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/server/locks/offers.h"
#include "mfsfuse/server/session/pins.h"
#include "mfsfuse/server/sharing/running_programs.h"

#define RELEASE_MS 100
#define CLOSE_MS 10000 /* close() waits until the server of NFS has the data */
#define PAUSE_US 200

static void served_file_free(struct session *s, struct served_file *f)
{
	if (f->has_open_grant || f->has_write_gate)
		grant_end(s, f);
	if (f->has_write_gate)
		behind_ungate(f->fd);
	lock_offer_withdraw(f->fd);
	if (f->flock_fd != f->fd) {
		lock_offer_withdraw(f->flock_fd);
		fd_close(f->flock_fd);
	}
	program_use_free(f->program, f->fd);
	writer_close(f->writer, f->fd);
	file_shares_return(f->uid);
	pthread_mutex_lock(&s->lock);
	if (f->prev)
		DL_DELETE(s->closing, f);
	pthread_mutex_unlock(&s->lock);
	pthread_mutex_destroy(&f->lock);
	free(f);
}

int served_file_add(struct session *s, uint64_t id, const struct mfs_fh *node,
		    const struct new_file *n)
{
	struct served_file *f = calloc(1, sizeof(*f)), *other = NULL;
	struct statx st = {0};
	bool added;

	if (!f || !file_shares_take(n->uid)) {
		free(f);
		writer_close(n->writer, n->fd);
		return -ENOMEM;
	}
	f->id = id;
	f->uid = n->uid;
	f->node = *node;
	f->fd = n->fd;
	f->flock_fd = n->fd;
	f->flags = n->flags;
	f->writer = n->writer;
	(void)statx(n->fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE | STATX_MNT_ID_UNIQUE,
		    &st);
	f->dir = S_ISDIR(st.stx_mode);
	f->is_remote = st.stx_mask && mounts_peek(&st).remote;
	if (n->may_map)
		writer_allow_mapping(n->writer, n->fd, node, f->is_remote);
	f->appends = (n->flags & O_ACCMODE) != O_RDONLY && fcntl(n->fd, F_GETFL) & O_APPEND;
	if (!n->writer)
		f->program = program_use_new(s, node, n->fd, f->is_remote);
	f->has_open_grant = n->grants & MFS_GRANT_WHILE_OPEN;
	f->has_write_gate = n->grants & MFS_GRANT_WRITES;
	f->written_ms = clock_read_nsec(CLOCK_REALTIME) / 1000000 - n->absent_ms;
	f->refs = 1;
	pthread_mutex_init(&f->lock, NULL);
	pthread_mutex_lock(&s->lock);
	f->conn_number = n->absent_ms ? 0 : s->conn_number;
	HASH_FIND(hh, s->files, &id, sizeof(id), other);
	if (!other)
		HASH_ADD(hh, s->files, id, sizeof(f->id), f);
	/* Once the lock is dropped, the client may release the file and so free @f. */
	added = f->hh.tbl;
	pthread_mutex_unlock(&s->lock);
	FAIL_POINT("mfs/file-added");
	if (!added) {
		served_file_free(s, f);
		return other ? -EEXIST : -ENOMEM;
	}
	return 0;
}

/* Returns the file, once it is not suspended; or NULL. Needs the session's lock, and may drop it.
 */
static struct served_file *find_file(struct session *s, uint64_t id)
{
	for (;;) {
		struct served_file *f = NULL;

		HASH_FIND(hh, s->files, &id, sizeof(id), f);
		if (!f || !f->is_suspended)
			return f;
		pthread_mutex_unlock(&s->lock);
		usleep(PAUSE_US);
		pthread_mutex_lock(&s->lock);
	}
}

int served_file_get(struct session *s, uint64_t id, struct served_file **ret)
{
	struct served_file *f;

	LOCK_SCOPE(&s->lock);
	f = find_file(s, id);
	if (!f)
		return -EBADF;
	f->refs++;
	*ret = f;
	return 0;
}

int served_file_get_by_node(struct session *s, const struct mfs_fh *node, struct served_file **ret)
{
	LOCK_SCOPE(&s->lock);
	for (struct served_file *f = s->files; f;) {
		if (!mfs_fh_equal(&f->node, node)) {
			f = f->hh.next;
		} else if (f->is_suspended) {
			(void)find_file(s, f->id);
			f = s->files;
		} else {
			f->refs++;
			*ret = f;
			return 0;
		}
	}
	return -EBADF;
}

void served_file_put(struct session *s, struct served_file *f)
{
	bool last;

	pthread_mutex_lock(&s->lock);
	last = --f->refs == 0;
	pthread_mutex_unlock(&s->lock);
	if (last)
		served_file_free(s, f);
}

/*
 * flock_retry() waits only for files in the table, so unlock the file before it leaves the table.
 */
static void end_flock(struct session *s, uint64_t id)
{
	_cleanup_file_ref_ struct file_ref file = {.s = s};

	if (served_file_get(s, id, &file.f) < 0 || !file.f->flocked)
		return;
	FAIL_POINT("mfs/flock-ends");
	if (!file.f->flock_shared) {
		(void)flock(file.f->fd, LOCK_UN);
	} else if (file.f->flock_fd != file.f->fd) {
		/* Only let go of the description: the lock ends with its last holder. */
		lock_offer_withdraw(file.f->flock_fd);
		(void)dup3(file.f->fd, file.f->flock_fd, O_CLOEXEC);
	}
}

void served_file_release(struct session *s, uint64_t id)
{
	struct served_file *f;
	bool last = false;

	end_flock(s, id);
	pthread_mutex_lock(&s->lock);
	f = find_file(s, id);
	if (f) {
		HASH_DEL(s->files, f);
		DL_APPEND(s->closing, f);
		last = --f->refs == 0;
	}
	pthread_mutex_unlock(&s->lock);
	if (last)
		served_file_free(s, f);
}

void served_files_free(struct session *s)
{
	struct served_file *f, *next;

	HASH_ITER (hh, s->files, f, next) {
		HASH_DEL(s->files, f);
		served_file_free(s, f);
	}
}

void file_ref_done(struct file_ref *r)
{
	if (r->f)
		served_file_put(r->s, r->f);
	r->f = NULL;
}

int request_file(struct request *rq, bool dir, struct file_ref *ret)
{
	int r;

	ret->s = rq->s;
	r = served_file_get(rq->s, rq->h.file, &ret->f);
	if (r < 0)
		return r;
	if (ret->f->dir != dir)
		return dir ? -ENOTDIR : -EISDIR;
	return 0;
}

int served_file_flush(const struct served_file *f)
{
	int copy;

	if (!f->is_remote || (f->flags & O_ACCMODE) == O_RDONLY)
		return 0;
	copy = fcntl(f->fd, F_DUPFD_CLOEXEC, 0);
	return (copy < 0 ? fdatasync(f->fd) : close(copy)) < 0 ? -errno : 0;
}

/* An empty file that is open for reading and writing is likely to stay open, as tmpfile()'s does.
 */
static bool expects_release(struct session *s, const struct mfs_fh *node, bool is_empty)
{
	_cleanup_file_ref_ struct file_ref file = {.s = s};

	return served_file_get_by_node(s, node, &file.f) == 0 &&
	       !(is_empty && (file.f->flags & O_ACCMODE) == O_RDWR);
}

void served_file_await_release(struct session *s, const struct mfs_fh *fh, int dir,
			       const char *name)
{
	struct mfs_fh node;
	bool is_empty;
	int64_t begin;

	if (!pin_find_nfs_entry(s, fh, dir, name, &node, &is_empty))
		return;
	deleg_end_unleased(s, &node);
	begin = clock_ms();
	while (clock_ms() - begin < RELEASE_MS && expects_release(s, &node, is_empty))
		usleep(PAUSE_US);
	while (clock_ms() - begin < CLOSE_MS && session_is_closing(s, &node))
		usleep(PAUSE_US);
}
