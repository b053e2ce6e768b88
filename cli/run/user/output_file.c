/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lends the file on standard output to the job; see output_file.h. */
#include "cli/run/user/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cli/run/user/group_witness.h"
#include "cli/run/user/open_file.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/system/child.h"

#define MESSAGES_MAX (16u << 20)

struct output_file {
	enum {
		OUTPUT_SHARED, /* with callers that wait */
		OUTPUT_IDLE,   /* nobody needs our offset */
		OUTPUT_CLOSED, /* @fd is only an O_PATH, and standard output is /dev/null */
	} state;
	bool is_relayed; /* the job has a pipe */
	int fd, flags;
	int messages; /* a file in memory that stands in for standard error, or -1 */
	int witness;  /* a pidfd of the child that reports our death, or -1 */
	off_t start;
	off_t end; /* the job's last offset, or -1 */
};

/* The caller may end right after it has reaped us. epoll keeps the order of the two ends. */
[[noreturn]] static void report_death(int deputy, pid_t caller_pid, int ready)
{
	const int caller = pidfd_open(caller_pid, 0), ends = epoll_create1(0);
	struct epoll_event first = {.events = EPOLLIN, .data.fd = caller};
	const bool is_watched = epoll_ctl(ends, EPOLL_CTL_ADD, caller, &first) == 0;

	first.data.fd = deputy;
	(void)epoll_ctl(ends, EPOLL_CTL_ADD, deputy, &first);
	close(STDIN_FILENO);
	close(STDOUT_FILENO);
	close(ready);
	witness_erase_command_line();
	while (epoll_wait(ends, &first, 1, -1) < 0 && errno == EINTR)
		;
	if ((!is_watched || first.data.fd == caller) && fd_poll(deputy, POLLIN, -1) > 0)
		dprintf(STDERR_FILENO, "mosix-run: killed before its job, which may overwrite what "
				       "is written next to "
				       "standard output; use >> or mosix-run --pipe-output\n");
	_exit(0);
}

/* Waits until the child has closed our files, or it would count among their sharers. */
static bool start_witness(struct output_file *f)
{
	_cleanup_fd_ int self = pidfd_open(getpid(), 0);
	struct child_setup setup = {.name = "mosix-output", .own_session = true, .close_fds = true};
	const pid_t caller = getppid();
	sigset_t all, before;
	int ready[2];

	if (self < 0 || pipe2(ready, O_CLOEXEC) < 0)
		return false;
	setup.keep[0] = self;
	setup.keep[1] = ready[1];
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, &before);
	if (child_fork(&setup, &f->witness) == 0)
		report_death(self, caller, ready[1]);
	close(ready[1]);
	(void)fd_poll(ready[0], POLLIN, -1);
	close(ready[0]);
	sigprocmask(SIG_SETMASK, &before, NULL);
	return f->witness >= 0;
}

static void stop_witness(struct output_file *f)
{
	siginfo_t info;

	if (f->witness >= 0 && pidfd_send_signal(f->witness, SIGKILL, NULL, 0) == 0)
		(void)waitid(P_PIDFD, (id_t)f->witness, &info, WEXITED);
	f->witness = fd_close(f->witness);
}

static bool is_at_end(off_t offset)
{
	struct stat st;

	return fstat(STDOUT_FILENO, &st) == 0 && st.st_size == offset;
}

static struct output_file *holder_of_messages;

static void release_messages(void)
{
	struct output_file *f = steal_ptr(holder_of_messages);
	_cleanup_free_ char *text = NULL;
	size_t len;

	if (!f)
		return;
	(void)dup2(f->fd, STDERR_FILENO);
	if (f->state != OUTPUT_SHARED)
		(void)lseek(f->fd, 0, SEEK_END);
	if (lseek(f->messages, 0, SEEK_SET) == 0 &&
	    fd_read_all(f->messages, MESSAGES_MAX, &text, &len) >= 0 && len) {
		(void)lseek(f->fd, 0, SEEK_END);
		(void)fd_write_full(f->fd, text, len);
	}
	close(f->messages);
}

static bool hold_messages(struct output_file *f)
{
	static bool is_registered;

	f->messages = memfd_create("messages", MFD_CLOEXEC);
	if (f->messages < 0 || dup2(f->messages, STDERR_FILENO) < 0)
		return false;
	holder_of_messages = f;
	if (!is_registered)
		is_registered = atexit(release_messages) == 0;
	return true;
}

struct output_file *output_file_lend(bool outlives_us, bool is_stderr)
{
	_cleanup_free_ struct output_file *f = malloc(sizeof(*f));
	_cleanup_fd_ int fd = -1;
	const int flags = fcntl(STDOUT_FILENO, F_GETFL);
	enum file_sharers sharers;

	if (!f || flags < 0 || (flags & O_ACCMODE) == O_RDONLY || flags & O_DIRECT ||
	    open_file_is_locked(STDOUT_FILENO))
		return NULL;
	sharers = flags & O_APPEND ? SHARERS_NONE : open_file_sharers(STDOUT_FILENO);
	*f = (struct output_file){.state = sharers == SHARERS_NONE ? OUTPUT_IDLE : OUTPUT_SHARED,
				  .flags = flags,
				  .messages = -1,
				  .witness = -1,
				  .start = lseek(STDOUT_FILENO, 0, SEEK_CUR),
				  .end = -1};
	if (sharers == SHARERS_NONE ||
	    (sharers == SHARERS_WAITING && !outlives_us && is_at_end(f->start)))
		fd = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 3);
	if (fd < 0)
		return NULL;
	if (f->state == OUTPUT_SHARED &&
	    (!start_witness(f) || fcntl(fd, F_SETFL, flags | O_APPEND) < 0)) {
		stop_witness(f);
		return NULL;
	}
	f->fd = steal_fd(&fd);
	if (!is_stderr || flags & O_APPEND || hold_messages(f))
		return steal_ptr(f);
	(void)output_file_give_back(steal_ptr(f));
	return NULL;
}

/* The restore of a family gives a deputy and its child pipes in place of the root's output file. */
static void follow_restore(struct output_file *f)
{
	if (f->is_relayed || fcntl(f->fd, F_GETPIPE_SZ) < 0)
		return;
	if (f->state == OUTPUT_CLOSED)
		(void)dup2(f->fd, STDOUT_FILENO);
	f->state = OUTPUT_IDLE;
	f->is_relayed = true;
	stop_witness(f);
}

/* Even an idle file may be open in a process that we may not look at. */
static bool has_other_writer(const struct output_file *f)
{
	return !f->is_relayed && !(f->flags & O_APPEND) && f->state != OUTPUT_CLOSED &&
	       lseek(f->fd, 0, SEEK_CUR) != f->start;
}

void output_file_let_go(struct output_file *f)
{
	_cleanup_fd_ int place = -1, null = -1;

	if (f)
		follow_restore(f);
	if (!f || f->state != OUTPUT_IDLE || f->is_relayed || f->messages >= 0 ||
	    has_other_writer(f))
		return;
	place = fd_reopen(f->fd, O_PATH);
	null = open("/dev/null", O_WRONLY | O_CLOEXEC);
	if (place < 0 || null < 0 || dup2(null, STDOUT_FILENO) < 0)
		return;
	close(f->fd);
	f->fd = steal_fd(&place);
	f->state = OUTPUT_CLOSED;
}

int output_file_prepare_write(struct output_file *f)
{
	_cleanup_fd_ int fd = -1;

	if (f)
		follow_restore(f);
	if (!f || f->is_relayed)
		return 0;
	f->is_relayed = true;
	stop_witness(f);
	if (f->state != OUTPUT_CLOSED)
		return 0;
	fd = fd_reopen(f->fd, f->flags & (O_ACCMODE | O_APPEND | O_SYNC));
	if (fd < 0)
		return fd;
	return lseek(fd, f->start, SEEK_SET) < 0 || dup2(fd, STDOUT_FILENO) < 0 ? -errno : 0;
}

void output_file_note_offset(struct output_file *f, off_t offset)
{
	if (f)
		f->end = offset;
}

bool output_file_give_back(struct output_file *f)
{
	bool is_alone, is_whole;

	if (!f)
		return true;
	follow_restore(f);
	is_alone = !has_other_writer(f);
	is_whole = is_alone || f->end == f->start;
	if (f->state == OUTPUT_SHARED) {
		if (is_alone && f->end >= 0)
			lseek(f->fd, f->end, SEEK_SET);
		else
			lseek(f->fd, 0, SEEK_END);
		fcntl(f->fd, F_SETFL, f->flags);
	}
	stop_witness(f);
	release_messages();
	close(f->fd);
	free(f);
	return is_whole;
}
