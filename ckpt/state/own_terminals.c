/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Works on copies of the job's descriptors; see own_terminals.h. */
#include "ckpt/state/own_terminals.h"

#include <errno.h>
#include <fcntl.h>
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

/* Returns the number of the terminal if @h is its master or, with @as_slave, its slave; or -1. */
static int64_t index_of(struct holding *h, bool as_slave)
{
	const char *info;
	struct statx st;

	if (!as_slave) {
		info = is_master(h) ? holding_info(h) : NULL;
		return info ? (int64_t)number_after(info, "\ntty-index:", 10) : -1;
	}
	if (!holding_stat(h, &st) || !S_ISCHR(st.stx_mode) ||
	    st.stx_rdev_major != UNIX98_PTY_SLAVE_MAJOR)
		return -1;
	return st.stx_rdev_minor;
}

static bool is_named_like_terminal(struct holding *h)
{
	return holding_is(h, "/dev/pts/") || holding_is(h, "/dev/ptmx");
}

static bool holds_other_end(struct snapshot *job, struct holding *end, bool is_slave)
{
	const int64_t index = index_of(end, is_slave);

	for (struct holding *h = NULL; index >= 0 && snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (is_named_like_terminal(h) && index_of(h, !is_slave) == index)
			return true;
	return false;
}

enum terminal_load own_terminal_load(struct snapshot *job, struct holding *h)
{
	_cleanup_fd_ int fd = -1;
	int bytes;

	/* The master of any other slave is the guest's. */
	if (!is_master(h) && !holds_other_end(job, h, true))
		return TERMINAL_EMPTY;
	fd = tasks_copy_fd(h->pid, h->number);
	bytes = terminal_unread(fd);
	if (bytes > TERMINAL_CARRIED_MAX)
		return TERMINAL_TOO_FULL;
	return bytes ? TERMINAL_UNREAD : TERMINAL_EMPTY;
}

/* ------------------------------------------------------------------ the source */

static int take_contents(struct own_terminals *t, struct snapshot *job, struct holding *master,
			 int limit)
{
	_cleanup_fd_ int fd = tasks_copy_fd(master->pid, master->number);
	struct terminal_end *end = &t->list[t->count - 1];
	struct terminal_queues q;
	pid_t inner;
	int r = fd < 0 ? fd : process_inner_pid(master->process, &inner);

	if (r < 0)
		return r;
	r = terminal_queues_take(fd, holds_other_end(job, master, false), limit, &q);
	if (!terminal_has_data(&q.note) && !q.note.is_hung_up)
		return r;
	q.note.pid = inner;
	q.note.fd = master->number;
	end->contents = MSG_APPEND(t, contents, &q.note);
	if (end->contents)
		return r;
	(void)terminal_queues_fill(fd, &q.note);
	return -ENOMEM;
}

int own_terminals_take(struct own_terminals *t, const char *cgroup, bool may_carry, struct err *e)
{
	_cleanup_snapshot_ struct snapshot *job = snapshot_take(cgroup);
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *info = is_named_like_terminal(h) ? holding_info(h) : NULL;
		struct terminal_end end = {.pid = h->pid, .fd = h->number};

		if (!info)
			continue;
		end.flags = (int)number_after(info, "\nflags:", 8);
		r = ARRAY_APPEND(t->list, t->room, t->count, end);
		if (r == 0 && is_master(h))
			r = take_contents(t, job, h, may_carry ? TERMINAL_CARRIED_MAX : 0);
	}
	if (r == 0)
		r = snapshot_error(job);
	if (r == -ENOBUFS)
		return err_set(e, r, OWN_TERMINAL_UNREAD "; try again when it is read");
	return r < 0 ? err_sys(e, r, "cannot save the terminals that the job has made") : 0;
}

bool own_terminals_put_back(struct own_terminals *t)
{
	bool is_exact = true;

	for (size_t i = 0; i < t->count; i++) {
		const struct terminal_end *end = &t->list[i];
		_cleanup_fd_ int fd = tasks_copy_fd(end->pid, end->fd);

		if (fd >= 0 && end->contents && !terminal_queues_put_back(fd, end->contents))
			is_exact = false;
		if (fd >= 0)
			(void)fcntl(fd, F_SETFL, end->flags);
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
