/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Watches for the lists and questions of mosix-store, and starts holders; see holders.h. */
#include "daemon/home/saved/holders.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <unistd.h>

#include "ckpt/checkpoint/parked_image.h"
#include "ckpt/checkpoint/store.h"
#include "ckpt/process/program_paths.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/system/child.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/reaper.h"
#include "daemon/home/jobs.h"

static struct {
	struct ev_io io;
	void (*on_wanted)(void);
} watch;

static void on_events(struct ev_loop *loop, struct ev_io *w, int revents)
{
	char events[4096];

	while (read(w->fd, events, sizeof(events)) > 0)
		;
	watch.on_wanted();
}

int holders_watch(struct ev_loop *loop, void (*on_wanted)(void))
{
	if (!ev_is_active(&watch.io)) {
		const int fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);

		if (fd < 0)
			return -errno;
		watch.on_wanted = on_wanted;
		ev_io_init(&watch.io, on_events, fd, EV_READ);
		ev_io_start(loop, &watch.io);
	}
	return 0;
}

int holders_watch_directory(void)
{
	return inotify_add_watch(watch.io.fd, PARKED_DIR, IN_MOVED_TO) < 0 ? -errno : 0;
}

void holders_unwatch(struct ev_loop *loop)
{
	if (!ev_is_active(&watch.io))
		return;
	ev_io_stop(loop, &watch.io);
	close(watch.io.fd);
}

bool holder_is_missing(const char *path)
{
	_cleanup_fd_ int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct flock whole = {.l_type = F_RDLCK};

	return fd < 0 || fcntl(fd, F_OFD_GETLK, &whole) < 0 || whole.l_type == F_UNLCK;
}

static int spawn_holder(struct ev_loop *loop, const Mosix__CheckpointRequest *order)
{
	_cleanup_fd_ int file = memfd_create("order", MFD_CLOEXEC);
	const struct child_setup setup = {.own_session = true, .close_fds = true, .keep = {file}};
	const int r = file < 0 ? -errno : msg_write_file(file, &order->base);
	struct process child = PROCESS_NULL;
	char program[PATH_MAX];

	if (file < 0 || r < 0)
		return r;
	snprintf(program, sizeof(program), "%s/" STORE_PROGRAM, libexec_dir());
	child.pid = child_fork(&setup, &child.pidfd);
	if (child.pid < 0)
		return child.pid;
	if (child.pid == 0) {
		if (dup2(file, STORE_REQUEST_FD) >= 0)
			execl(program, STORE_PROGRAM, "hold", "/", NULL);
		_exit(CHILD_FAILED);
	}
	(void)reaper_take(loop, &child);
	process_close(&child);
	return 0;
}

void holder_start(const struct job *j, const char *path)
{
	Mosix__CheckpointRequest order = MOSIX__CHECKPOINT_REQUEST__INIT;
	Mosix__JobSpec spec = *j->spec;
	int r;

	spec.n_argv = spec.n_envp = 0;
	order.spec = &spec;
	order.path = (char *)path;
	r = spawn_holder(j->d->loop, &order);
	if (r < 0)
		log_warn("Job %s: cannot start the holder of its files: %s", jobid_str(j->id).s,
			 strerror(-r));
}
