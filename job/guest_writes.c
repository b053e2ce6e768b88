/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures now and then how fast a large job writes its memory (ckpt/write_rate.h). A child process
 * does it, because a job that waits for its home can block whoever reads its memory.
 */
#include "common/cgroup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "job/guest.h"
#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define SMALL_BYTES (64u << 20) /* the fixed cost of a move outweighs less memory than this */
#define PAUSE_MS 10000          /* between measurements, and as much again for each GiB */

void guest_writes_stop(struct guest *g)
{
	struct guest_writes *w = &g->writes;

	if (!w->pid)
		return;
	guest_close(g, &w->io, &w->pipe);
	kill(w->pid, SIGKILL);
	waitpid(w->pid, NULL, 0);
	w->pid = 0;
}

static void on_result(struct ev_loop *loop, ev_io *io, int revents)
{
	struct guest *g = io->data;
	struct write_rate rate;

	(void)loop;
	(void)revents;
	/* A frozen job writes nothing, which says nothing about its next move. */
	if (fd_read_full(g->writes.pipe, &rate, sizeof(rate)) == 0 && !cgroup_frozen(g->cgroup))
		g->writes.rate = rate;
	guest_writes_stop(g);
}

__attribute__((noreturn)) static void measure(const char *cgroup, int result)
{
	struct write_rate rate;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)prctl(PR_SET_NAME, "mosix-writes");
	dup2(result, STDOUT_FILENO);
	close_range(3, ~0u, 0);
	_exit(write_rate_measure(cgroup, &rate) < 0 ||
	      fd_write_full(STDOUT_FILENO, &rate, sizeof(rate)) < 0);
}

void guest_writes_measure(struct guest *g, uint64_t rss)
{
	struct guest_writes *w = &g->writes;
	int ends[2];
	pid_t pid;

	if (rss < SMALL_BYTES || w->pid || clock_ms() < w->next_ms || g->move.engine ||
	    guest_late_waits(g) || pipe2(ends, O_CLOEXEC) < 0)
		return;
	w->next_ms = clock_ms() + PAUSE_MS * (int64_t)(1 + (rss >> 30));
	pid = fork();
	if (pid == 0)
		measure(g->cgroup, ends[1]);
	fd_close(ends[1]);
	if (pid < 0) {
		fd_close(ends[0]);
		return;
	}
	w->pid = pid;
	w->pipe = ends[0];
	ev_io_init(&w->io, on_result, -1, 0);
	w->io.data = g;
	guest_io(g, &w->io, w->pipe, EV_READ);
}
