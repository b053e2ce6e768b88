/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Works on copies of the job's descriptors; see own_terminals.h. */
#include "ckpt/state/own_terminals.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <linux/major.h>

#include "ckpt/process/tasks.h"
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

/* Returns NULL if @slave is none, or if its master is the guest's. */
static struct holding *master_of(struct snapshot *job, struct holding *slave)
{
	struct statx st;

	if (!holding_stat(slave, &st) || !S_ISCHR(st.stx_mode) ||
	    st.stx_rdev_major != UNIX98_PTY_SLAVE_MAJOR)
		return NULL;
	for (struct holding *h = NULL; snapshot_next(job, HOLDS_DESCRIPTOR, &h);) {
		const char *info = is_master(h) ? holding_info(h) : NULL;

		if (info && number_after(info, "\ntty-index:", 10) == st.stx_rdev_minor)
			return h;
	}
	return NULL;
}

enum waiting { WAITS_NOTHING, WAITS_DATA, WAITS_EOF };

static enum waiting what_waits(const struct holding *h)
{
	_cleanup_fd_ int fd = tasks_copy_fd(h->pid, h->number);
	/* The kernel passes written data on a moment later, and only poll() waits for that. */
	const bool is_readable = fd_poll(fd, POLLIN, 0) & POLLIN;
	int bytes = 0;

	if (ioctl(fd, FIONREAD, &bytes) < 0)
		return WAITS_NOTHING;
	if (bytes > 0)
		return WAITS_DATA;
	return is_readable ? WAITS_EOF : WAITS_NOTHING;
}

bool own_terminal_is_unread(struct snapshot *job, struct holding *h)
{
	return (is_master(h) || master_of(job, h)) && what_waits(h) == WAITS_DATA;
}

/* ------------------------------------------------------------------ the source */

static int note_eof(struct own_terminals *t, struct holding *master, Worker__Extra *extra)
{
	const struct terminal_end end = {master->pid, master->number, .has_sent_eof = true};
	Worker__Descriptor note = WORKER__DESCRIPTOR__INIT;
	int r;

	/* Many descriptors can lead to one slave. */
	for (size_t i = 0; i < t->count; i++)
		if (t->list[i].has_sent_eof && t->list[i].pid == end.pid && t->list[i].fd == end.fd)
			return 0;
	note.fd = master->number;
	r = process_inner_pid(master->process, &note.pid);
	if (r < 0)
		return r;
	if (!MSG_APPEND(extra, sent_eofs, &note))
		return -ENOMEM;
	return ARRAY_APPEND(t->list, t->room, t->count, end);
}

static int note_end(struct own_terminals *t, struct snapshot *job, struct holding *h,
		    Worker__Extra *extra)
{
	const struct terminal_end end = {h->pid, h->number, .blocks = true};
	const char *info = holding_info(h);
	const bool blocks = info && !(number_after(info, "\nflags:", 8) & O_NONBLOCK);
	struct holding *master = what_waits(h) == WAITS_EOF ? master_of(job, h) : NULL;
	const int r = master ? note_eof(t, master, extra) : 0;

	return r == 0 && blocks ? ARRAY_APPEND(t->list, t->room, t->count, end) : r;
}

int own_terminals_save(struct own_terminals *t, struct snapshot *job, Worker__Extra *extra)
{
	int r = 0;

	for (struct holding *h = NULL; r == 0 && snapshot_next(job, HOLDS_DESCRIPTOR, &h);)
		if (holding_is(h, "/dev/pts/") || holding_is(h, "/dev/ptmx"))
			r = note_end(t, job, h, extra);
	return r;
}

/* Writes only to a master that has room, whatever the descriptor is. */
static int send_eof(int fd)
{
	struct termios modes;
	unsigned int index;

	if (ioctl(fd, TIOCGPTN, &index) < 0 || tcgetattr(fd, &modes) < 0)
		return -errno;
	if (!(fd_poll(fd, POLLOUT, 0) & POLLOUT))
		return -EAGAIN;
	return (int)fd_write_full(fd, &modes.c_cc[VEOF], 1);
}

void own_terminals_put_back(const struct own_terminals *t)
{
	for (size_t i = 0; i < t->count; i++) {
		const struct terminal_end *end = &t->list[i];
		_cleanup_fd_ int fd = tasks_copy_fd(end->pid, end->fd);
		const int flags = fd < 0 ? fd : fcntl(fd, F_GETFL);

		if (flags >= 0 && end->blocks)
			(void)fcntl(fd, F_SETFL, flags & ~O_NONBLOCK);
		if (flags >= 0 && end->has_sent_eof)
			(void)send_eof(fd);
	}
}

/* ------------------------------------------------------------------ the destination */

static int restore_in(struct job_process *p, const Worker__Extra *extra)
{
	pid_t inner;
	int r = process_inner_pid(p, &inner);

	for (size_t i = 0; r == 0 && i < extra->n_sent_eofs; i++) {
		_cleanup_fd_ int fd = -1;

		if (extra->sent_eofs[i]->pid != inner)
			continue;
		fd = tasks_copy_fd(process_pid(p), extra->sent_eofs[i]->fd);
		r = fd < 0 ? fd : send_eof(fd);
	}
	return r;
}

int own_terminals_restore(const char *cgroup, const Worker__Extra *extra)
{
	_cleanup_snapshot_ struct snapshot *job = NULL;
	int r = 0;

	if (!extra->n_sent_eofs)
		return 0;
	job = snapshot_take(cgroup);
	for (struct job_process *p = NULL; r == 0 && snapshot_next_process(job, &p);)
		r = restore_in(p, extra);
	return r < 0 ? r : snapshot_error(job);
}
