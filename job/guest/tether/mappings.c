/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks at the name, the mode and the other writers of a mapped file; see mappings.h. */
#include "job/guest/tether/mappings.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "ckpt/files/shared_files.h"
#include "ckpt/movable/numbered_files.h"
#include "ckpt/process/file_reader.h"
#include "ckpt/process/snapshot.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/mfs/ioctl.h"
#include "common/mfs/job_marks.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "job/container/job_spec.h"

#define NAME_SHOWN (PULL_TEXT_MAX - 48)
#define DATABASE_LOCKS_START 0x40000000
#define DATABASE_LOCK_BYTES 512
#define INDEX_LOCKS_START 120
#define INDEX_LOCK_BYTES 9

typedef bool writer_fn(const struct proc_file *file);

/* Puts the file's name into @ret, which must be zeroed. */
static bool is_harmless(const struct proc_file *file, char ret[NAME_SHOWN])
{
	struct stat link;

	return readlink(file->link, ret, NAME_SHOWN - 1) < 0 || lstat(file->link, &link) < 0 ||
	       shared_files_is_private(ret) ||
	       (!(link.st_mode & S_IWUSR) && !shared_files_may_change(ret));
}

static void describe(const struct proc_file *file, char ret[PULL_TEXT_MAX])
{
	char name[NAME_SHOWN] = "";
	pid_t inner = 0;

	(void)!readlink(file->link, name, sizeof(name) - 1);
	(void)proc_ns_pid(file->pid, &inner);
	snprintf(ret, PULL_TEXT_MAX, "process %d maps %s as shared memory", (int)inner, name);
}

static bool needs_home(const struct proc_file *file, writer_fn *has_writer)
{
	char name[NAME_SHOWN] = "";

	return !is_harmless(file, name) && (file->writable || has_writer(file));
}

static struct proc_file file_of(const struct held_call *call)
{
	struct proc_file file = {.pid = call->tid};

	snprintf(file.link, sizeof(file.link), "/proc/%d/fd/%d", (int)call->tid,
		 (int)call->args[4]);
	return file;
}

bool mapping_is_harmless(const struct job_copy *c, const struct held_call *call)
{
	const struct proc_file file = file_of(call);
	char name[NAME_SHOWN] = "";

	if (!c->spec->automatic && !job_mark_is_set(c->job, JOB_MARK_RIVALS) &&
	    mapping_may_write(call))
		return true;
	return is_harmless(&file, name);
}

bool mapping_may_write(const struct held_call *call)
{
	struct stat link;

	return call->args[2] & PROT_WRITE ||
	       (lstat(file_of(call).link, &link) == 0 && link.st_mode & S_IWUSR);
}

static int is_any(void *unused, const struct numbered_file *file)
{
	return 1;
}

/*
 * Jobs that their user has put on one node may be meant to share memory there. And a job that
 * cannot move must not send its neighbours away.
 */
static bool shuns_neighbours(const struct job_copy *c)
{
	_cleanup_snapshot_ struct snapshot *s = NULL;

	if (c->spec->user_placed || c->spec->lock)
		return false;
	if (job_copy_keeps_numbers(c))
		return true;
	s = snapshot_take(c->cgroup);
	return numbered_files_each(s, NUMBERED_LOCKED, is_any, NULL) == 0;
}

/* True if somebody has locked some of these bytes, and none around them. */
static bool has_lock_within(int fd, off_t start, off_t len)
{
	struct flock l = {.l_type = F_WRLCK, .l_whence = SEEK_SET, .l_start = start, .l_len = len};

	return fcntl(fd, F_OFD_GETLK, &l) == 0 && l.l_type != F_UNLCK && l.l_start >= start &&
	       l.l_len > 0 && l.l_len <= len - (l.l_start - start);
}

/*
 * SQLite's file formats reserve these bytes for the locks that guard each use of a mapping, so it
 * works on any node. Other programs, such as LMDB, lock a byte too but keep mutexes in the file.
 */
static bool is_guarded_by_locks(const struct held_call *call)
{
	_cleanup_fd_ int copy = tasks_copy_thread_fd(call->tid, (int)call->args[4]);

	return copy >= 0 && (has_lock_within(copy, DATABASE_LOCKS_START, DATABASE_LOCK_BYTES) ||
			     has_lock_within(copy, INDEX_LOCKS_START, INDEX_LOCK_BYTES));
}

static enum mfs_gathering gather(const struct job_copy *c, const struct proc_file *file)
{
	const int64_t end_ms = clock_ms() + MFS_GATHER_SECONDS * 1000;
	const bool shuns = shuns_neighbours(c);
	struct mfs_gather g = {.state = MFS_GATHER_NEEDLESS};

	do {
		if (g.state == MFS_GATHER_WAIT)
			usleep(MFS_GATHER_PAUSE_US);
		g.job = c->job;
		g.shuns_neighbours = shuns;
		if (shared_files_ask(file, MFS_IOC_GATHER, &g) < 0)
			break;
	} while (g.state == MFS_GATHER_WAIT && clock_ms() < end_ms);
	return g.state < MFS_GATHER_REFUSED && g.state != MFS_GATHER_WAIT ? g.state
									  : MFS_GATHER_REFUSED;
}

static bool is_shared_with_others(const struct job_copy *c, const struct held_call *call,
				  const struct proc_file *file)
{
	if (c->spec->automatic)
		return !is_guarded_by_locks(call) &&
		       needs_home(file, shared_files_has_remote_writer);
	return !mapping_may_write(call) && !file->writable &&
	       needs_home(file, shared_files_has_unlocked_writer);
}

void mapping_judge(const struct job_copy *c, const struct held_call *call, struct verdict *ret)
{
	struct proc_file file = file_of(call);
	enum mfs_gathering state = MFS_GATHER_NEEDLESS;

	/* The judge cannot check other objects, such as an io_uring, so a child needs home. */
	if (!proc_file_describe(&file))
		file.writable = true;
	else if (file.writable && job_mark_is_set(c->job, JOB_MARK_RIVALS))
		state = gather(c, &file);
	if (state == MFS_GATHER_REFUSED)
		ret->kind = VERDICT_REFUSED;
	else if (state == MFS_GATHER_DONE || is_shared_with_others(c, call, &file))
		ret->kind = VERDICT_PULL;
	if (ret->kind != VERDICT_GO_ON)
		describe(&file, ret->text);
}

/* Fills @ret with the file of a mapping that only reads. */
static bool is_read_mapping(struct holding *h, struct proc_file *ret)
{
	const char *name = h->mapping->shared ? holding_name(h) : NULL;

	return name && shared_files_may_change(name) && shared_files_describe(h, ret) &&
	       !ret->writable;
}

void mappings_search(const struct job_copy *c, char ret[PULL_TEXT_MAX])
{
	const struct file_user user = job_spec_user(c->spec);
	writer_fn *has_writer = c->spec->automatic ? shared_files_has_remote_writer
						   : shared_files_has_unlocked_writer;
	_cleanup_snapshot_ struct snapshot *s =
		file_reader_become(&user) == 0 ? snapshot_take(c->cgroup) : NULL;
	struct proc_file file;

	for (struct holding *h = NULL; !*ret && snapshot_next(s, HOLDS_MAPPING, &h);)
		if (is_read_mapping(h, &file) && needs_home(&file, has_writer))
			describe(&file, ret);
	file_user_become_root();
}
