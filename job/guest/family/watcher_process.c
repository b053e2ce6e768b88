/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forks mosix-watcher, and again if it dies; see watcher_process.h. */
#include "job/guest/family/watcher_process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/pidfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "ckpt/process/family_helpers.h"
#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/child.h"
#include "common/system/kernel_version.h"
#include "job/guest/event_loop.h"
#include "job/guest/family/splitter.h"
#include "job/watcher/deputy_call.h"
#include "job/watcher/watcher.h"

#define READY_MS 10000
#define RESTART_SECONDS 1.0

static struct {
	const struct job_copy *copy;
	int reports, pidfd;
	ev_io died;
	ev_timer restart;
} watcher;

static int fork_watcher(pid_t init, struct err *e)
{
	struct child_setup setup = {.name = WATCHER_NAME,
				    .unblock_signals = true,
				    .close_fds = true,
				    .keep = {watcher.reports}};
	_cleanup_fd_ int ready = -1;
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return err_sys(e, -errno, "cannot start mosix-watcher");
	ready = ends[0];
	setup.keep[1] = ends[1];
	pid = child_fork(&setup, &watcher.pidfd);
	if (pid == 0)
		watcher_run(&(struct watcher_setup){watcher.copy->spec, splitter_stdio(), init,
						    watcher.reports, ends[1]});
	close(ends[1]);
	if (pid < 0)
		return err_sys(e, pid, "cannot start mosix-watcher");
	if (fd_wait(ready, POLLIN, READY_MS) < 0 || fd_read_full(ready, e, sizeof(*e)) < 0)
		err_set(e, 0,
			"mosix-watcher does not start; does a file system of this node hang?");
	if (*e->text) {
		(void)pidfd_send_signal(watcher.pidfd, SIGKILL, NULL, 0);
		close(watcher.pidfd);
		return -EIO;
	}
	watch_io(&watcher.died, watcher.pidfd, EV_READ);
	return 0;
}

static void on_died(struct ev_loop *loop, ev_io *w, int revents)
{
	watch_close(w, &watcher.pidfd);
	ev_timer_again(loop, &watcher.restart);
}

static void on_restart(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct err e;

	ev_timer_stop(loop, w);
	if (watcher.copy->init && fork_watcher(watcher.copy->init, &e) < 0)
		log_warn("The programs of job %s stay at home from now on: %s",
			 jobid_str(watcher.copy->job).s, e.text);
}

int watcher_process_start(const struct job_copy *copy, pid_t init, struct err *e)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	if (!job_copy_may_spread(copy) ||
	    !kernel_is_at_least(WATCHER_KERNEL_MAJOR, WATCHER_KERNEL_MINOR, 0))
		return 0;
	snprintf(address.sun_path, sizeof(address.sun_path), "%s/ext" WATCHER_SOCKET,
		 copy->container.dir);
	watcher.copy = copy;
	watcher.reports = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (watcher.reports < 0 ||
	    socket_set_int(watcher.reports, SOL_SOCKET, SO_PASSCRED, 1) < 0 ||
	    bind(watcher.reports, (struct sockaddr *)&address, sizeof(address)) < 0 ||
	    chmod(address.sun_path, 0666) < 0)
		return err_sys(e, -errno, "cannot create %s", address.sun_path);
	ev_io_init(&watcher.died, on_died, -1, 0);
	ev_timer_init(&watcher.restart, on_restart, 0., RESTART_SECONDS);
	return fork_watcher(init, e);
}
