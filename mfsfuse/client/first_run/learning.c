/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Implements learning.h. */
#include "mfsfuse/client/first_run/learning.h"

#include <stdio.h>

#include "common/clock.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/job_usage.h"

#define JOBS_MAX 64u
#define FOLLOW_MS 10000

struct followed {
	struct peer *home;
	struct mfs_start start;
	pid_t guest;
	int64_t until_ms;
	struct packer notes; /* not sent yet */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the next two */
static struct followed jobs[JOBS_MAX];                   /* a ring of the latest ones */
static unsigned int job_count;

/* ------------------------------------------------------------------ reporting */

/* Sends the notes home, and frees them. */
static void send_notes(struct followed *j)
{
	_cleanup_free_ uint8_t *notes = j->notes.data;
	struct call *c;

	if (!j->notes.len || j->notes.failed)
		return;
	c = call_new_internal(j->home, MFS_OP_ADD_PROFILE, &(struct mfs_fh){0}, j->notes.len);
	if (!c)
		return;
	c->h.uid = j->start.uid;
	c->h.a = j->start.program;
	pack_raw(&c->out, notes, j->notes.len);
	call_send(c, done_err);
}

void learning_begin(struct peer *home, const struct mfs_start *start, pid_t guest)
{
	struct followed *slot, oldest;

	pthread_mutex_lock(&lock);
	slot = &jobs[job_count++ % JOBS_MAX];
	oldest = *slot;
	*slot = (struct followed){
		.home = home, .start = *start, .guest = guest, .until_ms = clock_ms() + FOLLOW_MS};
	pthread_mutex_unlock(&lock);
	send_notes(&oldest);
}

void learning_report(void)
{
	for (unsigned int n = 0; n < JOBS_MAX; n++) {
		struct followed j;

		pthread_mutex_lock(&lock);
		j = jobs[n];
		jobs[n].notes = (struct packer){0};
		pthread_mutex_unlock(&lock);
		send_notes(&j);
	}
}

/* ------------------------------------------------------------------ noting */

static bool prepend(char path[PROFILE_PATH_MAX], const char *name)
{
	char rest[PROFILE_PATH_MAX];

	strlcpy(rest, path, sizeof(rest));
	return snprintf(path, PROFILE_PATH_MAX, "/%s%s", name, rest) < (int)PROFILE_PATH_MAX;
}

bool learning_path(struct inode *i, const char *name, char ret[PROFILE_PATH_MAX])
{
	_cleanup_inode_ struct inode *at = inode_get(i->id);

	ret[0] = '\0';
	if (name && !prepend(ret, name))
		return false;
	while (at->fh.kind != MFS_FH_ROOT) {
		_cleanup_inode_ struct inode *child = at;
		char step[MFS_NAME_MAX + 1];

		at = inode_place(child, step);
		if (!at || !prepend(ret, step))
			return false;
	}
	return true;
}

/* Needs the lock. */
static struct followed *find_job(const struct peer *p, uint64_t job, pid_t pid)
{
	const int64_t now = clock_ms();

	for (struct followed *j = jobs; j < jobs + JOBS_MAX; j++)
		if (now < j->until_ms && j->home->number == p->number &&
		    (job ? j->start.job == job : j->guest == pid))
			return j;
	return NULL;
}

static bool is_followed(const struct peer *p, uint64_t job, pid_t pid)
{
	LOCK_SCOPE(&lock);
	return find_job(p, job, pid);
}

static void note(pid_t pid, struct inode *i, const char *name, enum profile_kind kind,
		 uint8_t piece)
{
	const uint64_t job = usage_job_of(pid);
	struct profile_entry e = {.kind = (uint8_t)kind, .piece = piece};
	struct followed *j;

	if (!is_followed(i->peer, job, pid) || !learning_path(i, name, e.path) ||
	    !profile_entry_is_valid(&e))
		return;
	LOCK_SCOPE(&lock);
	j = find_job(i->peer, job, pid);
	if (j)
		profile_put(&j->notes, &e);
}

/* In other directories, each job has its own names. */
static bool is_system_directory(struct inode *dir)
{
	const struct mfs_attr a = inode_attr(dir);

	return a.uid == 0 && !(a.mode & (S_IWGRP | S_IWOTH));
}

void learning_note_call(const struct call *c, const struct mfs_hdr *reply)
{
	const bool is_name = c->h.op == MFS_OP_LOOKUP && reply->b & MFS_GRANT_NAME;

	if (!peer_is_sealed(c->peer)) {
		if (is_name && is_system_directory(c->inode))
			note(c->pid, c->inode, c->name, PROFILE_NAME, 0);
	} else if (is_name) {
		note(c->pid, c->inode, c->name, PROFILE_SEALED_NAME, 0);
	} else if (c->h.op == MFS_OP_OPEN && reply->b & MFS_GRANT_FILE) {
		note(c->pid, c->inode, NULL, PROFILE_PIECE, 0);
	}
}

void learning_note_read(pid_t pid, struct inode *i, uint64_t offset, size_t size)
{
	for (uint64_t n = offset / MFS_DATA_MAX;
	     n < PROFILE_PIECES && n * MFS_DATA_MAX < offset + size; n++)
		note(pid, i, NULL, PROFILE_PIECE, (uint8_t)n);
}
