/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the answers in other threads, because each may take long; see questions.h. */
#include "mfsfuse/client/session/questions.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/cache/refused_mappings.h"
#include "mfsfuse/client/inodes/lock_notices.h"
#include "mfsfuse/client/inodes/open_files.h"
#include "mfsfuse/client/ops/shared_pages.h"
#include "mfsfuse/client/transport/outbox.h"

#define QUESTIONS_MAX 4096 /* unanswered ones; further ones are dropped */

struct question {
	struct task task;
	struct peer *peer;
	struct inode *inode; /* or NULL */
	struct mfs_hdr h;
};

static atomic_uint question_count;

/* Our inode numbers include the node's number, so they tell files of different mounts apart. */
static bool is_running(struct inode *i)
{
	const uint64_t ino = inode_attr(i).ino;
	_cleanup_dir_ DIR *proc = NULL;
	const struct dirent *e;

	(void)fd_opendir(AT_FDCWD, "/proc", &proc);
	while (proc && (e = readdir(proc))) {
		char path[sizeof(e->d_name) + sizeof("/exe")];
		struct statx st;

		snprintf(path, sizeof(path), "%s/exe", e->d_name);
		if (statx(dirfd(proc), path, AT_STATX_DONT_SYNC, 0, &st) == 0 &&
		    st.stx_dev_major == 0 && st.stx_ino == ino)
			return true;
	}
	return false;
}

static void answer(struct question *q, bool yes)
{
	q->h.op = MFS_OP_ANSWER;
	q->h.b = yes;
	peer_notify(q->peer, &q->h);
	inode_put(q->inode);
	free(q);
	question_count--;
}

static void answer_dropped(void *q)
{
	answer(q, false);
}

static void find_answer(struct task *task)
{
	struct question *q = (struct question *)task;

	if (!q->inode)
		answer(q, false);
	else if (q->h.b == MFS_ASK_SHARE)
		pages_drop(q->inode, answer_dropped, q);
	else if (q->h.b == MFS_ASK_HOME)
		answer(q, maps_send_jobs_home(q->inode, q->h.c));
	else
		answer(q,
		       q->h.b == MFS_ASK_RUNNING ? is_running(q->inode) : maps_is_mapped(q->inode));
}

void questions_take(struct peer *p, const struct mfs_hdr *h)
{
	struct question *q = question_count < QUESTIONS_MAX ? malloc(sizeof(*q)) : NULL;

	if (!q)
		return;
	question_count++;
	*q = (struct question){
		.task.run = find_answer, .peer = p, .inode = inode_find(p, &h->node), .h = *h};
	if (q->inode && h->b == MFS_ASK_SHARE) {
		q->inode->writes_alone = false;
		q->inode->shared_ms = (uint64_t)clock_ms();
	}
	peer_work(p, TASK_QUESTIONS, inode_user(q->inode), &q->task);
}

void questions_catch_up(struct peer *p)
{
	LOCK_SCOPE(&p->lock);
	for (const struct file *f = p->files; f; f = f->hh.next)
		if (f->inode->writes_alone && (f->flags & O_ACCMODE) == O_RDWR)
			lock_notices_whole_pages(f->rec->job, f->inode);
	for (const struct file *f = p->files; f; f = f->hh.next)
		if (f->inode->writes_alone)
			questions_take(p,
				       &(struct mfs_hdr){.node = f->inode->fh, .b = MFS_ASK_SHARE});
}
