/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Works on copies of the job's descriptors; see own_terminals.h. */
#include "ckpt/state/own_terminals.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/sysmacros.h>
#include <linux/major.h>

#include "ckpt/process/tasks.h"
#include "ckpt/state/terminal_queues.h"
#include "common/array.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/number.h"

#define PTMX_MINOR 2

static bool is_master(struct holding *h)
{
	struct statx st;

	return holding_stat(h, &st) && S_ISCHR(st.stx_mode) && st.stx_rdev_major == TTYAUX_MAJOR &&
	       st.stx_rdev_minor == PTMX_MINOR;
}

/* Returns twice the number of the terminal if @h is a master, one more for a slave, or -1. */
static int64_t key_of(struct holding *h)
{
	const char *info = is_master(h) ? holding_info(h) : NULL;
	struct statx st;

	if (info)
		return 2 * (int64_t)number_after(info, "\ntty-index:", 10);
	if (!holding_stat(h, &st) || !S_ISCHR(st.stx_mode) ||
	    st.stx_rdev_major != UNIX98_PTY_SLAVE_MAJOR)
		return -1;
	return 2 * (int64_t)st.stx_rdev_minor + 1;
}

static bool is_named_like_terminal(struct holding *h)
{
	return holding_is(h, "/dev/pts/") || holding_is(h, "/dev/ptmx");
}

static int compare_keys(const void *a, const void *b)
{
	const int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return (x > y) - (x < y);
}

static void read_ends(struct snapshot *job, struct held_ends *held)
{
	held->is_read = true;
	for (struct holding *h = NULL; !held->error && snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (is_named_like_terminal(h))
			held->error = ARRAY_APPEND(held->keys, held->room, held->count, key_of(h));
	if (held->count)
		qsort(held->keys, held->count, sizeof(*held->keys), compare_keys);
}

void held_ends_done(struct held_ends *held)
{
	free(held->keys);
}

static bool holds_other_end(struct snapshot *job, struct held_ends *held, struct holding *end)
{
	const int64_t other = key_of(end) ^ 1;

	if (other < 0)
		return false;
	if (!held->is_read)
		read_ends(job, held);
	return held->count && bsearch(&other, held->keys, held->count, sizeof(other), compare_keys);
}

enum terminal_load own_terminal_load(struct snapshot *job, struct held_ends *held,
				     struct holding *h)
{
	_cleanup_fd_ int fd = -1;
	int bytes;

	/* The master of any other slave is the guest's. */
	if (!is_master(h) && !holds_other_end(job, held, h))
		return TERMINAL_EMPTY;
	fd = tasks_copy_fd(h->pid, h->number);
	bytes = terminal_unread(fd);
	if (bytes > TERMINAL_CARRIED_MAX)
		return TERMINAL_TOO_FULL;
	if (fd >= 0 && is_master(h)) {
		if (terminal_is_unopened(fd, holds_other_end(job, held, h)))
			return TERMINAL_UNOPENED;
		if (terminal_is_stopped(fd))
			return TERMINAL_STOPPED;
	}
	return bytes ? TERMINAL_UNREAD : TERMINAL_EMPTY;
}

/* ------------------------------------------------------------------ the source */

static int take_contents(struct own_terminals *t, struct holding *master, bool slave_is_open,
			 int limit)
{
	_cleanup_fd_ int fd = tasks_copy_fd(master->pid, master->number);
	struct terminal_end *end = &t->list[t->count - 1];
	struct terminal_queues q;
	pid_t inner;
	int r = fd < 0 ? fd : process_inner_pid(master->process, &inner);

	if (r < 0)
		return r;
	r = terminal_queues_take(fd, slave_is_open, limit, &q);
	if (!terminal_has_data(&q.note) && !q.note.is_hung_up)
		return r;
	q.note.pid = inner;
	q.note.fd = master->number;
	end->contents = MSG_APPEND(t, contents, &q.note);
	if (!end->contents) {
		(void)terminal_queues_fill(fd, &q.note);
		return -ENOMEM;
	}
	end->master = steal_fd(&fd);
	return r;
}

int own_terminals_take(struct own_terminals *t, const char *cgroup, struct err *e)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(cgroup);
	_cleanup_(held_ends_done) struct held_ends held = {0};
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *info = is_named_like_terminal(h) ? holding_info(h) : NULL;
		struct terminal_end end = {.pid = h->pid, .fd = h->number, .master = -1};
		struct statx st;

		if (!info || !holding_stat(h, &st))
			continue;
		end.device = makedev(st.stx_rdev_major, st.stx_rdev_minor);
		end.flags = (int)number_after(info, "\nflags:", 8);
		r = ARRAY_APPEND(t->list, t->room, t->count, end);
		if (r == 0 && is_master(h))
			r = take_contents(t, h, holds_other_end(job, &held, h),
					  TERMINAL_CARRIED_MAX);
	}
	if (r == 0)
		r = held.error ? held.error : snapshot_error(job);
	if (r == -ENOBUFS)
		return err_set(e, r, OWN_TERMINAL_UNREAD "; try again when it is read");
	return r < 0 ? err_sys(e, r, "cannot save the terminals that the job has made") : 0;
}

/* The job runs for a moment if criu is killed, so the number may belong to another file by now. */
static void put_flags_back(const struct terminal_end *end)
{
	_cleanup_fd_ int fd = tasks_copy_fd(end->pid, end->fd);
	struct statx st;

	if (fd >= 0 && statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &st) == 0 &&
	    S_ISCHR(st.stx_mode) && makedev(st.stx_rdev_major, st.stx_rdev_minor) == end->device)
		(void)fcntl(fd, F_SETFL, end->flags);
}

bool own_terminals_put_back(struct own_terminals *t)
{
	bool is_exact = true;

	for (size_t i = 0; i < t->count; i++) {
		const struct terminal_end *end = &t->list[i];
		_cleanup_fd_ int master = end->master;

		if (end->contents && !terminal_queues_put_back(master, end->contents))
			is_exact = false;
		put_flags_back(end);
	}
	for (size_t i = 0; i < t->n_contents; i++)
		msg_free(t->contents[i]);
	free(t->contents);
	free(t->list);
	*t = (struct own_terminals){0};
	return is_exact;
}

/* ------------------------------------------------------------------ the destination */

static int restore_in(struct job_process *p, const Worker__Extra *extra)
{
	pid_t inner;
	int r = process_inner_pid(p, &inner);

	for (size_t i = 0; r == 0 && i < extra->n_terminals; i++) {
		_cleanup_fd_ int fd = -1;

		if (extra->terminals[i]->pid != inner)
			continue;
		fd = tasks_copy_fd(process_pid(p), extra->terminals[i]->fd);
		r = fd < 0 ? fd : terminal_queues_fill(fd, extra->terminals[i]);
	}
	return r;
}

int own_terminals_restore(const char *cgroup, const Worker__Extra *extra)
{
	_cleanup_snapshot_ struct snapshot *job = NULL;
	int r = 0;

	if (!extra->n_terminals)
		return 0;
	job = snapshot_take(cgroup);
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(job, &p);)
		r = restore_in(p, extra);
	return r < 0 ? r : snapshot_error(job);
}
