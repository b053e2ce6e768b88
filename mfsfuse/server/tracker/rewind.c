/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cuts files and sets them aside, with the user's rights; see rewind.h. */
#include "mfsfuse/server/tracker/rewind.h"

#include <errno.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/fail_point.h"
#include "common/fd.h"
#include "common/files/sparse_copy.h"
#include "mfsfuse/server/base/credentials.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/gate.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/tracker/holders.h"

#define NUMBERS_MAX 100000u
#define BATCH_MAX 64
#define SETTLE_USEC 50000 /* for a program that has just opened a file to write its line */

struct side_name {
	char s[NAME_MAX + 1];
};

/* The dot keeps it out of the job's own patterns. */
static struct side_name side_name(const char *name, unsigned int number)
{
	struct side_name side;

	snprintf(side.s, sizeof(side.s), ".%.230s.later-%u", name, number);
	return side;
}

/* Gives the first free name beside @f to @f itself, or to a new file whose descriptor it returns.
 */
static int put_beside(struct step *s, const struct local_file *f, bool makes_file)
{
	for (unsigned int n = 1; n < NUMBERS_MAX; n++) {
		const struct side_name side = side_name(f->name, n);
		const int r =
			makes_file ? openat(f->dir, side.s, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
					    0600)
				   : renameat2(f->dir, f->name, f->dir, side.s, RENAME_NOREPLACE);

		if (r >= 0)
			s->number = n;
		if (r >= 0 || errno != EEXIST)
			return r < 0 ? -errno : r;
	}
	return -EEXIST;
}

static int keep_tail(struct step *s, const struct local_file *f)
{
	_cleanup_fd_ int from = local_file_read(f), dir = reopen_fd(f->dir, O_RDONLY), copy = -1;
	int r;

	if (from < 0 || dir < 0)
		return from < 0 ? from : dir;
	copy = put_beside(s, f, true);
	if (copy < 0)
		return copy;
	r = sparse_copy_part(from, &f->st, copy, (off_t)s->length.bytes);
	return r == 0 && fsync(dir) < 0 ? -errno : r;
}

static bool has_other_writer(const struct plan *p, const struct step *s)
{
	WITH_LOG(log, p->w);
	const struct logged_file *f = write_log_find(log, &s->facts.key);

	return !f || f->facts.foreign >= p->epoch;
}

/* Does the part of a step that can be undone. */
static int prepare(struct plan *p, struct step *s)
{
	const bool changes = s->verdict == VERDICT_CUT || s->verdict == VERDICT_SET_ASIDE;
	LOCAL_FILE(file);
	int r;

	if (!changes && (s->keep != KEEP_TAIL || p->overwrites))
		return 0;
	r = plan_open(p, s, &file);
	if (changes && (r < 0 || has_other_writer(p, s)))
		s->verdict = VERDICT_SHARED;
	if (r < 0) {
		s->keep = KEEP_NOTHING;
		return 0;
	}
	if (s->verdict == VERDICT_SET_ASIDE)
		return put_beside(s, &file, false);
	return s->verdict == VERDICT_CUT || s->keep == KEEP_TAIL ? keep_tail(s, &file) : 0;
}

static void undo(const struct plan *p, const struct step *s)
{
	LOCAL_FILE(file);
	struct side_name side;

	if (!s->number)
		return;
	(void)local_files_open(watch_files(p->w), s->path, &file);
	if (file.dir < 0)
		return;
	side = side_name(file.name, s->number);
	if (s->verdict == VERDICT_SET_ASIDE)
		(void)renameat2(file.dir, side.s, file.dir, file.name, RENAME_NOREPLACE);
	else
		(void)unlinkat(file.dir, side.s, 0);
}

/* Linux cannot make a truncation depend on the size, so look just before it and again after it. */
static enum verdict cut(const struct plan *p, const struct step *s, int fd)
{
	_cleanup_(holders_unlockp) pthread_rwlock_t *lock = NULL;
	struct stat st;

	if (fd < 0 || local_files_become_user(watch_files(p->w)) < 0)
		return fd == -ENOENT ? VERDICT_SHARED : VERDICT_DENIED;
	lock = holders_stop_writes(&s->facts.key);
	if (!lock || has_other_writer(p, s) || fstat(fd, &st) < 0 ||
	    (uint64_t)st.st_size != s->bytes)
		return VERDICT_SHARED;
	if (FAIL_POINT("witness/cut") < 0 || ftruncate(fd, (off_t)s->length.bytes) < 0)
		return VERDICT_CHANGED;
	return has_other_writer(p, s) ? VERDICT_RACED : VERDICT_CUT;
}

static int open_for_cut(const struct plan *p, const struct step *s)
{
	LOCAL_FILE(file);
	const int r = plan_open(p, s, &file);

	return r < 0 ? r : reopen_fd(file.fd, O_WRONLY);
}

/* The gate delays everybody, which only the file's owner may cause. */
static bool guard_file(const struct plan *p, const struct gate *gate, int fd)
{
	struct stat st;

	return fstat(fd, &st) == 0 && st.st_uid == local_files_user(watch_files(p->w)) &&
	       gate_watch(gate, fd);
}

/*
 * The gate blocks each open of these files, even by our own threads, because we answer none of its
 * events. Linux would refuse a lease, because the restored job has the files open.
 */
static void cut_batch(const struct plan *p, const struct witness_request *m,
		      struct step *const *steps, size_t count)
{
	int fds[BATCH_MAX] = {0};
	struct gate gate = {0};
	bool may_cut;

	credentials_raise();
	gate_start_closed(&gate);
	for (size_t i = 0; i < count; i++)
		fds[i] = open_for_cut(p, steps[i]);
	for (size_t i = 0; i < count; i++) {
		if (fds[i] >= 0 && !guard_file(p, &gate, fds[i])) {
			close(fds[i]);
			fds[i] = -ENOENT;
		}
	}
	usleep(SETTLE_USEC);
	credentials_raise();
	holders_find(m, steps, fds, count);
	may_cut = plan_may_undo(p);
	for (size_t i = 0; may_cut && i < count; i++)
		if (steps[i]->verdict == VERDICT_CUT)
			steps[i]->verdict = cut(p, steps[i], fds[i]);
	fd_close(gate.fan);
	for (size_t i = 0; i < count; i++) {
		/* A client's mirror would outlast a change that one of our own threads has made. */
		if (may_cut && steps[i]->verdict != VERDICT_SHARED &&
		    steps[i]->verdict != VERDICT_DENIED && steps[i]->verdict != VERDICT_HELD)
			deleg_recall_key(&steps[i]->facts.key);
		else
			undo(p, steps[i]);
		steps[i]->number = 0;
		fd_close(fds[i]);
	}
}

static void cut_all(const struct plan *p, const struct witness_request *m)
{
	struct step *batch[BATCH_MAX];
	size_t count = 0;

	for (size_t i = 0; i < p->count; i++) {
		if (p->steps[i].verdict == VERDICT_CUT)
			batch[count++] = &p->steps[i];
		if (count == BATCH_MAX || (count && i + 1 == p->count)) {
			if (!plan_may_undo(p))
				return;
			cut_batch(p, m, batch, count);
			count = 0;
		}
	}
}

static void forget_replaced(const struct plan *p)
{
	WITH_LOG(log, p->w);

	for (const struct step *s = p->steps; s < p->steps + p->count; s++) {
		struct logged_file *f = write_log_find(log, &s->facts.key);

		/* A database keeps its inode, so the restore has written to it. */
		if (s->verdict == VERDICT_BACK)
			write_log_drop(log, f);
		else if (f && p->epoch && s->path && plan_comes_back(p, s->path))
			f->facts.foreign = MIN(f->facts.foreign, p->epoch - 1);
	}
}

static int prepare_all(struct plan *p, uint64_t job, struct err *e)
{
	for (size_t n = 0; n < p->count; n++) {
		/* A later step may copy a file that a step of the write log renames. */
		const size_t i = (p->of_log + n) % p->count;
		const int r = prepare(p, &p->steps[i]);

		if (r < 0)
			return err_sys(e, r,
				       "cannot keep what the job has written to %.300s since the "
				       "checkpoint%s",
				       p->steps[i].path,
				       p->steps[i].verdict == VERDICT_CUT
					       ? ""
					       : " (--overwrite needs no copy)");
	}
	credentials_raise();
	if (FAIL_POINT("witness/kept") < 0 || !watch_is_alive(job))
		return err_set(e, -ECANCELED, "the restore was given up");
	return 0;
}

int rewind_files(struct plan *p, const struct witness_request *m, struct err *e)
{
	const int r = plan_may_undo(p) ? prepare_all(p, m->job, e) : 0;
	uint64_t recalls;

	if (r == 0)
		cut_all(p, m);
	if (r < 0 || !plan_may_undo(p))
		for (size_t i = p->count; i > 0; i--)
			undo(p, &p->steps[i - 1]);
	if (r == 0 && (p->overwrites || plan_may_undo(p)))
		forget_replaced(p);
	credentials_raise();
	recalls = deleg_barrier_begin();
	while (recalls && !deleg_barrier_is_done(recalls))
		usleep(1000);
	return r;
}
