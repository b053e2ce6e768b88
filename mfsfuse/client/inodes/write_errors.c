/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stores an error in the record of its open file, and tells the job's user; see write_errors.h. */
#include "mfsfuse/client/inodes/write_errors.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/fail_point.h"
#include "common/log.h"
#include "common/mfs/lost_writes.h"
#include "common/scope_lock.h"
#include "common/system/proc.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/inodes/lock_notices.h"

static struct err describe(const struct call *c, int err)
{
	char name[MFS_NAME_MAX + 1] = "a file";
	struct err e;

	inode_put(inode_place(c->inode, name));
	err_set(&e, 0, "node %u could not store data that the job had written to %.200s: %s",
		c->peer->number, name, strerror(err));
	return e;
}

/* @file is as for lost_writes_add(). Needs the peer's lock, so that no report overtakes this. */
static void record(const struct file *f, uint64_t file, const struct err *e)
{
	const uint64_t job = TEST_NUMBER("mfs/lost-writes", 1) ? f->rec->job : 0;
	const int r = job ? lost_writes_add(job, file, e->text) : 0;

	if (r < 0)
		log_err("Cannot record that %s (%s)", e->text, strerror(-r));
	lock_notices_failed_write(f->rec->job, e->text);
}

static void log_loss(const struct call *c, int err)
{
	log_warn("Node %u failed a write of user %u that was already reported as done: %s",
		 c->peer->number, c->h.uid, strerror(err));
}

void write_error_keep(const struct call *c, int err)
{
	const struct err e = describe(c, err);
	struct file *f;

	log_loss(c, err);
	LOCK_SCOPE(&c->peer->lock);
	f = file_find(c->peer, c->h.file);
	if (!f || f->rec->write_error)
		return;
	f->rec->write_error = (uint16_t)err;
	f->inode->has_write_error = true;
	record(f, f->id, &e);
}

/* A process that exits gives up its program before its descriptors. */
static bool is_exiting(pid_t pid)
{
	char first;

	return readlink(proc_path(pid, "exe").s, &first, 1) < 0;
}

/* criu and the guest close copies of a job's descriptors too. */
void write_error_at_close(const struct call *c, int err)
{
	if (!c->req || caller_job(c->pid) != c->file->rec->job || is_exiting(c->pid))
		write_error_keep(c, err);
}

/* The kernel does not say whose pages they are. */
void write_error_of_pages(const struct call *c, int err)
{
	const struct err e = describe(c, err);

	log_loss(c, err);
	LOCK_SCOPE(&c->peer->lock);
	for (const struct file *f = c->inode->files; f; f = f->next)
		if (f->id == c->h.file || (f->flags & O_ACCMODE) == O_RDWR)
			record(f, 0, &e);
}

int write_error_peek(struct file *f)
{
	LOCK_SCOPE(&f->peer->lock);
	return f->rec->write_error;
}

int write_error_take(struct file *f)
{
	int err;

	LOCK_SCOPE(&f->peer->lock);
	err = f->rec->write_error;
	if (!err)
		return 0;
	f->rec->write_error = 0;
	f->inode->has_write_error = false;
	lost_writes_remove(f->rec->job, f->id);
	return err;
}

void write_error_forget(struct file *f)
{
	LOCK_SCOPE(&f->peer->lock);
	if (f->rec && f->rec->write_error)
		f->inode->has_write_error = false;
}
