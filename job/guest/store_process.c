/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts mosix-store (ckpt/checkpoint/store.h) as a child of the guest and collects its result. */
#include "ckpt/checkpoint/store.h"

#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "ckpt/process/program_paths.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/net/message.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"

static void store_ended(struct ev_loop *loop, ev_io *w, int revents)
{
	_cleanup_(msg_freep) Mosix__CheckpointResult *result = NULL;
	struct guest *g = w->data;
	int status;

	if (waitpid(g->store.pid, &status, 0) > 0 && status == 0)
		result = msg_read_file(&mosix__checkpoint_result__descriptor, g->store.request_fd);
	guest_close(g, &g->store.io, &g->store.pidfd);
	g->store.request_fd = fd_close(g->store.request_fd);
	g->store.pid = 0;
	guest_save_stored(g, result);
}

static void store_exec(const char *verb, const char *tree, int order, int stream)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/" STORE_PROGRAM, libexec_dir());
	signal(SIGTERM, SIG_DFL);
	if (dup2(order, STORE_REQUEST_FD) >= 0 && dup2(stream, STORE_STREAM_FD) >= 0)
		execl(path, STORE_PROGRAM, verb, tree, NULL);
	_exit(127);
}

/* Writes the order for mosix-store into a memory file. Returns its descriptor, or -errno. */
static int write_order(const struct guest *g, const Mosix__CheckpointRequest *order)
{
	_cleanup_fd_ int fd = memfd_create("order", MFD_CLOEXEC);
	Mosix__CheckpointRequest whole = *order;
	Mosix__JobSpec spec = *g->spec;
	int r;

	spec.n_argv = spec.n_envp = 0;
	whole.spec = &spec;
	r = fd < 0 ? -errno : msg_write_file(fd, &whole.base);
	return r < 0 ? r : steal_fd(&fd);
}

int guest_store_start(struct guest *g, const char *verb, const Mosix__CheckpointRequest *order,
		      struct err *e)
{
	_cleanup_fd_ int file = write_order(g, order);
	char tree[GUEST_TREE_MAX];
	int ends[2];
	pid_t pid;

	if (file < 0 || socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) < 0)
		return err_sys(e, file < 0 ? file : -errno, "Cannot start " STORE_PROGRAM);
	pid = cgroup_fork(NULL, 0, &g->store.pidfd);
	if (pid == 0)
		store_exec(verb, guest_find_tree(g, tree), file, ends[1]);
	close(ends[1]);
	if (pid < 0) {
		close(ends[0]);
		return err_sys(e, pid, "Cannot start " STORE_PROGRAM);
	}
	g->store.pid = pid;
	g->store.request_fd = steal_fd(&file);
	g->store.stream = ends[0];
	guest_io(g, &g->store.io, g->store.pidfd, EV_READ);
	return 0;
}

void guest_store_cancel(struct guest *g)
{
	g->store.stream = fd_close(g->store.stream);
	if (g->store.pid)
		kill(g->store.pid, SIGTERM);
}

void guest_store_init(struct guest *g)
{
	ev_io_init(&g->store.io, store_ended, -1, 0);
	g->store.io.data = g;
	g->store.pidfd = g->store.request_fd = g->store.stream = -1;
}
