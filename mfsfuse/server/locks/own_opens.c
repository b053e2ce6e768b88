/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Ends the lock owners that only wait, and suspends the clients' open files; see own_opens.h. The
 * lease counts every description that this misses, so a miss can only make the answer false.
 */
#include "mfsfuse/server/locks/own_opens.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/fds.h"
#include "mfsfuse/server/changes/leases.h"
#include "mfsfuse/server/locks/owners.h"

#define WAKE_TRIES 50
#define WAKE_PAUSE_USEC 1000

struct suspended {
	struct session *s;
	struct served_file *f;
	int flags; /* to open it again with, or -1 while it is open */
};

struct search {
	const struct mfs_fh *node;
	struct session **sessions; /* counted references to those that have the file open */
	size_t session_count, sessions_size;
	struct suspended *files;
	size_t file_count, files_size;
};

static void note_session(struct session *s, void *arg)
{
	struct search *all = arg;

	if (session_uses(s, all->node) &&
	    ARRAY_APPEND(all->sessions, all->sessions_size, all->session_count, s) >= 0)
		session_hold(s);
}

/* A signal may arrive just before its thread blocks, so it is repeated. */
static bool end_owners(struct session *s, const struct mfs_fh *node)
{
	for (int i = 0; i < WAKE_TRIES; i++) {
		if (lock_owners_end_idle(s, node))
			return true;
		requests_wake(s, node);
		usleep(WAKE_PAUSE_USEC);
	}
	return false;
}

bool own_opens_end_requests(const struct mfs_fh *node)
{
	struct search all = {.node = node};
	bool have_ended = true;

	sessions_each(note_session, &all);
	for (size_t i = 0; i < all.session_count; i++) {
		have_ended &= end_owners(all.sessions[i], node);
		session_put(all.sessions[i]);
	}
	free(all.sessions);
	return have_ended;
}

/* A file system without leases may take long to close a file. */
static bool can_suspend(const struct served_file *f)
{
	return f->refs == 1 && !f->is_remote && !(f->flocked && f->flock_fd == f->fd);
}

static void suspend_files(struct search *all, struct session *s)
{
	LOCK_SCOPE(&s->lock);
	for (struct served_file *f = s->files; f; f = f->hh.next) {
		const struct suspended file = {s, f, -1};

		if (mfs_fh_equal(&f->node, all->node) && can_suspend(f))
			f->is_suspended = ARRAY_APPEND(all->files, all->files_size, all->file_count,
						       file) >= 0;
	}
}

/* Makes the file's number refer to a new description. Returns 0 or a negative errno. */
static int reopen_in_place(const struct served_file *f, int flags)
{
	_cleanup_fd_ int fd = reopen_fd(f->fd, flags & ~O_NOFOLLOW);

	if (fd < 0)
		return fd;
	return dup3(fd, f->fd, O_CLOEXEC) < 0 ? -errno : 0;
}

static void close_file(struct suspended *file)
{
	const int flags = fcntl(file->f->fd, F_GETFL);

	if (flags >= 0 && reopen_in_place(file->f, O_PATH) == 0)
		file->flags = flags;
}

static void resume_file(const struct suspended *file)
{
	const int r = file->flags < 0 ? 0 : reopen_in_place(file->f, file->flags);

	if (r < 0)
		log_warn("Cannot open a file of node %u again after a test of its locks: %s",
			 (unsigned int)file->s->node, strerror(-r));
	LOCK_SCOPE(&file->s->lock);
	file->f->is_suspended = false;
}

bool own_opens_are_all(int fd, const struct mfs_fh *node)
{
	struct search all = {.node = node};
	bool is_alone;

	(void)own_opens_end_requests(node);
	sessions_each(note_session, &all);
	for (size_t i = 0; i < all.session_count; i++)
		suspend_files(&all, all.sessions[i]);
	for (size_t i = 0; i < all.file_count; i++)
		close_file(&all.files[i]);
	is_alone = lease_is_alone_shared(fd);
	for (size_t i = 0; i < all.file_count; i++)
		resume_file(&all.files[i]);
	for (size_t i = 0; i < all.session_count; i++)
		session_put(all.sessions[i]);
	free(all.files);
	free(all.sessions);
	return is_alone;
}
