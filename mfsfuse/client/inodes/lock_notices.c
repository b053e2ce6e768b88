/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes the notices about locks; see lock_notices.h. */
#include "mfsfuse/client/inodes/lock_notices.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/notices.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/watchdog_sleep.h"

#define LASTING_MS 2000
#define TOLD_JOBS 251

struct file_name {
	char s[MFS_NAME_MAX + 1];
};

static struct file_name name_of(struct inode *i)
{
	struct file_name name = {"a file"};
	struct inode *dir = inode_place(i, name.s);

	if (dir)
		inode_put(dir);
	return name;
}

static void post(uint64_t job, const char *suffix, const char *text)
{
	char path[sizeof(MFS_NOTICES_DIR MFS_NOTICE_HINT) + JOBID_TEXT_MAX];

	if (!job)
		return;
	snprintf(path, sizeof(path), MFS_NOTICES_DIR "/%s%s", jobid_str(job).s, suffix);
	(void)mkdir(MFS_NOTICES_DIR, 0700);
	if (symlink(text, path) < 0 && errno != EEXIST)
		log_warn("Cannot create %s: %s", path, strerror(errno));
}

void lock_notices_lost(uint64_t job, struct inode *i)
{
	const struct file_name name = name_of(i);
	char text[MFS_NOTICE_MAX];

	log_warn("Node %u has lost a lock on %s", i->peer->number, name.s);
	snprintf(text, sizeof(text),
		 "the job's lock on %.255s was lost by the file server of node %u, so another "
		 "program may have taken it; check the data that the job's locks protect",
		 name.s, i->peer->number);
	post(job, "", text);
}

void lock_notices_failed_write(uint64_t job, const char *what)
{
	char text[MFS_NOTICE_MAX];

	snprintf(text, sizeof(text),
		 "%.400s; that file is incomplete, even if the job reports no error", what);
	post(job, "", text);
}

void lock_notices_whole_pages(uint64_t job, struct inode *i)
{
	char text[MFS_NOTICE_MAX];

	snprintf(text, sizeof(text),
		 "the job had %.255s mapped while node %u could not be reached; if another program "
		 "began to write that file then, the job may have overwritten its data",
		 name_of(i).s, i->peer->number);
	post(job, MFS_NOTICE_HINT, text);
}

void lock_notices_unsealed(uint64_t job, struct inode *i)
{
	static _Atomic uint64_t told[TOLD_JOBS];
	const struct file_name name = name_of(i);
	char text[MFS_NOTICE_MAX];

	if (!job || atomic_exchange(&told[job % TOLD_JOBS], job) == job)
		return;
	snprintf(text, sizeof(text),
		 "the job writes %.255s in a system directory that has become writable while it "
		 "ran; that is slow, and unsafe for files that other nodes map, until the job "
		 "moves or starts again",
		 name.s);
	post(job, MFS_NOTICE_HINT, text);
}

void lock_notices_mount_edge(uint64_t job)
{
	static _Atomic uint64_t told[TOLD_JOBS];

	if (atomic_exchange(&told[job % TOLD_JOBS], job) != job)
		post(job, MFS_NOTICE_HINT,
		     "a command asks to stay on one file system; away from home it fails at other "
		     "mounts, and may skip /usr, /etc and /opt; run the job with -h");
}

void lock_notices_named_pipe(uint64_t job, const char *name)
{
	static _Atomic uint64_t told[TOLD_JOBS];
	char text[MFS_NOTICE_MAX];

	if (atomic_exchange(&told[job % TOLD_JOBS], job) == job)
		return;
	snprintf(text, sizeof(text),
		 "the job has opened the named pipe %.255s without waiting; away from home no data "
		 "passes between it and the programs there; run the job with -h",
		 name);
	post(job, MFS_NOTICE_HINT, text);
}

void lock_notices_torn_append(uint64_t job, struct inode *i)
{
	static _Atomic uint64_t told[TOLD_JOBS];
	char text[MFS_NOTICE_MAX];

	if (atomic_exchange(&told[job % TOLD_JOBS], job) == job)
		return;
	snprintf(text, sizeof(text),
		 "the job's appends to %.255s may be torn by those of another node, because it has "
		 "set O_APPEND only after the open; lock the file, or run the job with -h",
		 name_of(i).s);
	post(job, MFS_NOTICE_HINT, text);
}

void lock_notices_deaf_watch(uint64_t job, struct inode *i, int err)
{
	static _Atomic uint64_t told[TOLD_JOBS];
	char text[MFS_NOTICE_MAX];

	if (atomic_exchange(&told[job % TOLD_JOBS], job) == job)
		return;
	snprintf(text, sizeof(text),
		 "the job's inotify watch on %.255s misses the changes that other nodes make, "
		 "because node %u cannot report them: %s; run the job with -h",
		 name_of(i).s, i->peer->number, strerror(err));
	post(job, MFS_NOTICE_HINT, text);
}

static void report_lasting(uint64_t job, struct inode *i)
{
	const struct file_name name = name_of(i);
	char text[MFS_NOTICE_MAX];

	log_info("A lock on %s of node %u may outlast close()", name.s, i->peer->number);
	snprintf(text, sizeof(text),
		 "the job's lock on %.255s may outlast close() while the file has another "
		 "descriptor or a mapping; if root waits for that lock, run the job with -h",
		 name.s);
	post(job, MFS_NOTICE_HINT, text);
}

void lock_notices_watch(struct file *f)
{
	if (f->locks || !f->rec->needs_lock_notice)
		return;
	f->locked_ms = clock_ms();
	if (!atomic_exchange(&f->peer->has_watched_locks, true))
		watchdog_kick();
}

/* One notice stands for all locks that a job holds at the time. */
static void stop_watching(struct peer *p, uint64_t job)
{
	for (struct file *f = p->files; f; f = f->hh.next)
		if (f->locks && f->rec->job == job)
			f->rec->needs_lock_notice = false;
}

/* Returns the inode of the next lasting lock, with a reference, or NULL. */
static struct inode *take_lasting(struct peer *p, uint64_t *ret_job)
{
	bool any = false;

	LOCK_SCOPE(&p->lock);
	for (struct file *f = p->files; f; f = f->hh.next) {
		if (!f->rec->needs_lock_notice || !f->locks)
			continue;
		if (clock_ms() - f->locked_ms >= LASTING_MS) {
			stop_watching(p, f->rec->job);
			*ret_job = f->rec->job;
			inode_ref(f->inode);
			return f->inode;
		}
		any = true;
	}
	p->has_watched_locks = any;
	return NULL;
}

bool lock_notices_check(struct peer *p)
{
	struct inode *i;
	uint64_t job;

	while (p->has_watched_locks && (i = take_lasting(p, &job))) {
		report_lasting(job, i);
		inode_put(i);
	}
	return p->has_watched_locks;
}
