/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds both ends of sockets and pipes in a job that may be running; see ends.h. */
#include "ckpt/movable/ends.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "ckpt/process/tasks.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/number.h"

#define SEARCHES 4
/* How long an exiting process may take to close its pipes after they have vanished from /proc. */
#define EXIT_MS 20

static int compare_inodes(const void *a, const void *b)
{
	const struct end *x = a, *y = b;

	return (x->inode > y->inode) - (x->inode < y->inode);
}

int ends_list(struct ends *ret, struct snapshot *s, const char *prefix)
{
	for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, prefix) &&
		    ARRAY_APPEND(ret->list, ret->capacity, ret->count,
				 (struct end){number_after(look_name(h), "[", 10), h}) < 0)
			return -ENOMEM;
	if (ret->count)
		qsort(ret->list, ret->count, sizeof(*ret->list), compare_inodes);
	return 0;
}

void ends_done(struct ends *all)
{
	free(all->list);
}

const struct end *ends_next(const struct ends *all, const struct end *e)
{
	const uint64_t inode = e->inode;

	while (e < all->list + all->count && e->inode == inode)
		e++;
	return e;
}

int ends_copy(const struct ends *all, const struct end **e)
{
	for (const struct end *last = ends_next(all, *e); *e < last; ++*e) {
		_cleanup_fd_ int fd = tasks_copy_fd((*e)->holding->pid, (*e)->holding->number);
		struct stat st;

		if (fd == -ESRCH || fd == -EBADF)
			continue;
		if (fd < 0 || fstat(fd, &st) < 0)
			return fd < 0 ? fd : -errno;
		/* The process may have closed the descriptor and reused its number. */
		if (st.st_ino == (*e)->inode)
			return steal_fd(&fd);
	}
	return -ESRCH;
}

/*
 * True if the job holds that object now, with some of the @access unless that is 0. Searches
 * several times: the descriptor may pass from a process to its child during a search.
 */
static bool is_held_now(const struct look *l, const char *kind, uint64_t inode, int access)
{
	char name[64];

	snprintf(name, sizeof(name), "%s:[%" PRIu64 "]", kind, inode);
	for (int i = 0; i < SEARCHES; i++) {
		_cleanup_snapshot_ struct snapshot *s = snapshot_take(l->job->cgroup);

		for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
			if (holding_is(h, name) && (!access || holding_access(h) & access))
				return true;
	}
	return false;
}

bool ends_has_socket(const struct look *l, const struct ends *sockets, uint64_t inode)
{
	const struct end key = {.inode = inode};

	return bsearch(&key, sockets->list, sockets->count, sizeof(key), compare_inodes) ||
	       is_held_now(l, "socket", inode, 0);
}

/* ------------------------------------------------------------------ pipes */

static bool is_stdio(const struct movable_job *job, uint64_t inode)
{
	for (size_t i = 0; i < job->stdio_count; i++)
		if (job->stdio[i] == inode)
			return true;
	return false;
}

/* True if the pipe's other end is closed, or is closed within @wait_ms. */
static bool is_other_end_closed(int fd, int wait_ms)
{
	return fd_poll(fd, 0, wait_ms) & (POLLERR | POLLHUP);
}

/*
 * Checks a pipe of which the snapshot lacks the end @missing. That may be closed, or held by a
 * process that has just started or is exiting. Does not wait for such an exit if the job has
 * another reason to stay.
 */
static int check_pipe(struct look *l, const struct ends *pipes, const struct end *e, int missing)
{
	_cleanup_fd_ int fd = ends_copy(pipes, &e);

	if (fd < 0)
		return fd == -ESRCH ? 0 : fd;
	if (!is_other_end_closed(fd, 0) && !is_held_now(l, "pipe", e->inode, missing) &&
	    !is_other_end_closed(fd, l->result->count ? 0 : EXIT_MS))
		look_report(l, RESOURCE_OUTSIDE_PIPE, e->holding, NULL);
	return 0;
}

int ends_check_pipes(struct look *l)
{
	_cleanup_(ends_done) struct ends pipes = {0};
	int r = ends_list(&pipes, l->snapshot, "pipe:[");

	for (size_t i = 0, next; r == 0 && i < pipes.count; i = next) {
		const struct end *first = &pipes.list[i];
		int missing = R_OK | W_OK;

		next = (size_t)(ends_next(&pipes, first) - pipes.list);
		for (size_t k = i; k < next; k++)
			missing &= ~holding_access(pipes.list[k].holding);
		if ((missing == R_OK || missing == W_OK) && !is_stdio(l->job, first->inode))
			r = check_pipe(l, &pipes, first, missing);
	}
	return r;
}
