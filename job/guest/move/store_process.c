/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs mosix-store; see store_process.h. */
#include "job/guest/move/store_process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "ckpt/checkpoint/child_files.h"
#include "ckpt/checkpoint/store.h"
#include "ckpt/process/program_paths.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/child.h"
#include "job/guest/event_loop.h"

constexpr int END_MS = 10000;

struct store_process {
	const struct job_copy *copy;
	int node_ns;
	store_ended_fn *on_ended;
	void *arg;
	pid_t pid; /* 0 = none */
	int pidfd, request_fd;
	int stream; /* socket to mosix-store, until the worker takes it or a restore ends */
	ev_io io;
};

static Mosix__CheckpointResult *reap(struct store_process *s)
{
	Mosix__CheckpointResult *result = NULL;

	if (child_wait(s->pid) == 0)
		result = msg_read_file(&mosix__checkpoint_result__descriptor, s->request_fd);
	watch_close(&s->io, &s->pidfd);
	s->request_fd = fd_close(s->request_fd);
	s->pid = 0;
	return result;
}

static void store_ended(struct ev_loop *loop, ev_io *w, int revents)
{
	struct store_process *s = w->data;
	_cleanup_(msg_freep) Mosix__CheckpointResult *result = reap(s);

	s->on_ended(s->arg, result);
}

static void store_exec(const struct store_process *s, const char *verb, int order, int stream)
{
	char path[PATH_MAX], buf[JOB_TREE_MAX];
	const char *tree = job_copy_find_tree(s->copy, buf);

	/* Our own namespace gets only those later mounts that home shares. */
	if (job_copy_is_at_home(s->copy) && setns(s->node_ns, CLONE_NEWNS) < 0)
		_exit(CHILD_FAILED);
	snprintf(path, sizeof(path), "%s/" STORE_PROGRAM, libexec_dir());
	signal(SIGTERM, SIG_DFL);
	if (dup2(order, STORE_REQUEST_FD) >= 0 && dup2(stream, STORE_STREAM_FD) >= 0)
		execl(path, STORE_PROGRAM, verb, tree, NULL);
	_exit(CHILD_FAILED);
}

/* Writes the order for mosix-store into a memory file. Returns its descriptor, or -errno. */
static int write_order(const struct store_process *s, const Mosix__CheckpointRequest *order)
{
	_cleanup_fd_ int fd = memfd_create("order", MFD_CLOEXEC);
	Mosix__CheckpointRequest whole = *order;
	Mosix__JobSpec spec = *s->copy->spec;
	int r;

	spec.n_argv = spec.n_envp = 0;
	whole.spec = &spec;
	whole.parking = s->copy->parking;
	r = fd < 0 ? -errno : msg_write_file(fd, &whole.base);
	return r < 0 ? r : steal_fd(&fd);
}

int store_process_start(struct store_process *s, const char *verb,
			const Mosix__CheckpointRequest *order, struct err *e)
{
	_cleanup_fd_ int file = write_order(s, order);
	int ends[2];
	pid_t pid;

	if (file < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, file < 0 ? file : -errno, "Cannot start " STORE_PROGRAM);
	pid = child_fork(&(struct child_setup){0}, &s->pidfd);
	if (pid == 0)
		store_exec(s, verb, file, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return err_sys(e, pid, "Cannot start " STORE_PROGRAM);
	}
	s->pid = pid;
	s->request_fd = steal_fd(&file);
	s->stream = ends[0];
	watch_io(&s->io, s->pidfd, EV_READ);
	return 0;
}

void store_process_cancel(struct store_process *s)
{
	s->stream = fd_close(s->stream);
	if (s->pid)
		pidfd_send_signal(s->pidfd, SIGTERM, NULL, 0);
}

void store_process_let_publish(const struct store_process *s)
{
	if (s->pid)
		pidfd_send_signal(s->pidfd, CHILD_FILES_SIGNAL, NULL, 0);
}

pid_t store_process_pid(const struct store_process *s)
{
	return s->pid;
}

int store_process_take_stream(struct store_process *s)
{
	return steal_fd(&s->stream);
}

int store_process_share_stream(const struct store_process *s)
{
	return s->stream < 0 ? -1 : fcntl(s->stream, F_DUPFD_CLOEXEC, 0);
}

void store_process_end_restore(struct store_process *s, bool succeeds)
{
	if (s->stream < 0)
		return;
	if (succeeds)
		(void)send(s->stream, "", 1, MSG_NOSIGNAL);
	(void)shutdown(s->stream, SHUT_RDWR);
	s->stream = fd_close(s->stream);
	if (s->pid && fd_wait(s->pidfd, POLLIN, END_MS) == 0)
		msg_free(reap(s));
}

struct store_process *store_process_new(const struct job_copy *copy, int node_ns,
					store_ended_fn *on_ended, void *arg)
{
	struct store_process *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct store_process){
		.copy = copy, .node_ns = node_ns, .on_ended = on_ended, .arg = arg};
	s->pidfd = s->request_fd = s->stream = -1;
	ev_io_init(&s->io, store_ended, -1, 0);
	s->io.data = s;
	return s;
}
