/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures now and then how fast a large job writes its memory (ckpt/memory/write_rate.h), and how
 * many files a job opens at home (open_rate.h). Children of the guest do it, because reading the
 * memory of a job that waits for its home can block, and so can any access to a mount. A third
 * child completes a stop that the guest finds hanging in vfork() (stopped_vfork.h).
 */
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fd.h"
#include "common/system/cgroup.h"
#include "job/guest/guest.h"
#include "job/guest/open_rate.h"
#include "job/guest/stopped_vfork.h"

#define SMALL_BYTES (64u << 20) /* below this, the fixed cost of a move dominates */
#define WRITES_PAUSE_MS 10000   /* between measurements, and as much again for each GiB */
#define OPENS_PAUSE_MS 5000
#define KERNEL_LEAST 20 /* thousandths of a CPU: a job with less system time opens few files */
#define STOPPED_MOST 20 /* thousandths of a CPU: a job that uses less may be stopped */
#define SUSPECT_MS 10000
#define VFORK_SECONDS 2 /* for stopped children to reach their programs */

static void probe_stop(struct guest *g, struct guest_probe *p)
{
	if (!p->pid)
		return;
	guest_close(g, &p->io, &p->pipe);
	kill(p->pid, SIGKILL);
	waitpid(p->pid, NULL, 0);
	p->pid = 0;
}

/*
 * Reads the result and ends the probe. Returns false if there is none or the job is frozen: that
 * says nothing about the cost of its next move.
 */
static bool probe_read(struct guest *g, struct guest_probe *p, void *ret, size_t size)
{
	const bool good = fd_read_full(p->pipe, ret, size) == 0 && !cgroup_is_frozen(g->cgroup);

	probe_stop(g, p);
	return good;
}

static bool probe_is_due(const struct guest *g, const struct guest_probe *p)
{
	return !p->pid && clock_ms() >= p->next_ms && !g->move.engine && !guest_late_is_pending(g);
}

/* Forks a child that calls @measure, which writes its result to standard output. */
static void probe_start(struct guest *g, struct guest_probe *p, const char *name,
			int (*measure)(const struct guest *g),
			void (*done)(struct ev_loop *loop, ev_io *io, int revents))
{
	int ends[2];
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) < 0)
		return;
	pid = fork();
	if (pid == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		(void)prctl(PR_SET_NAME, name);
		dup2(ends[1], STDOUT_FILENO);
		close_range(3, ~0u, 0);
		_exit(measure(g) < 0);
	}
	fd_close(ends[1]);
	if (pid < 0) {
		fd_close(ends[0]);
		return;
	}
	p->pid = pid;
	p->pipe = ends[0];
	ev_io_init(&p->io, done, -1, 0);
	p->io.data = g;
	guest_io(g, &p->io, p->pipe, EV_READ);
}

/* ------------------------------------------------------------------ memory */

static int measure_writes(const struct guest *g)
{
	struct write_rate rate;
	const int r = write_rate_measure(g->cgroup, &rate);

	return r < 0 ? r : fd_write_full(STDOUT_FILENO, &rate, sizeof(rate));
}

static void on_writes(struct ev_loop *loop, ev_io *io, int revents)
{
	struct guest *g = io->data;
	struct write_rate rate;

	(void)loop;
	(void)revents;
	if (probe_read(g, &g->writes_probe, &rate, sizeof(rate)))
		g->write_rate = rate;
}

/* ------------------------------------------------------------------ files */

static int measure_opens(const struct guest *g)
{
	uint32_t rate;
	const int r = open_rate_measure(g->init, &rate);

	return r < 0 ? r : fd_write_full(STDOUT_FILENO, &rate, sizeof(rate));
}

static void on_opens(struct ev_loop *loop, ev_io *io, int revents)
{
	struct guest *g = io->data;
	uint32_t rate;

	(void)loop;
	(void)revents;
	if (probe_read(g, &g->opens_probe, &rate, sizeof(rate)))
		g->open_rate = rate;
}

/* ------------------------------------------------------------------ stops */

static int finish_vforks(const struct guest *g)
{
	alarm(VFORK_SECONDS);
	return stopped_vfork_finish(g->cgroup);
}

static void on_vforks_finished(struct ev_loop *loop, ev_io *io, int revents)
{
	struct guest *g = io->data;

	(void)loop;
	(void)revents;
	probe_stop(g, &g->vfork_probe);
}

/* Searches for a while, because a single search misses a parent that a thaw has just woken. */
void guest_probes_suspect_stop(struct guest *g)
{
	g->stop_suspected_until_ms = clock_ms() + SUSPECT_MS;
	guest_stats_wake(g);
}

static bool has_stopped_vfork(const struct guest *g, const struct usage_numbers *n)
{
	return (n->used <= STOPPED_MOST || clock_ms() < g->stop_suspected_until_ms) &&
	       stopped_vfork_exists(g->cgroup);
}

/* ------------------------------------------------------------------ all */

void guest_probes_start(struct guest *g, const struct usage_numbers *n)
{
	if (probe_is_due(g, &g->vfork_probe) && has_stopped_vfork(g, n))
		probe_start(g, &g->vfork_probe, "mosix-vfork", finish_vforks, on_vforks_finished);
	if (n->rss >= SMALL_BYTES && probe_is_due(g, &g->writes_probe)) {
		g->writes_probe.next_ms =
			clock_ms() + WRITES_PAUSE_MS * (int64_t)(1 + (n->rss >> 30));
		probe_start(g, &g->writes_probe, "mosix-writes", measure_writes, on_writes);
	}
	if (n->in_kernel < KERNEL_LEAST) {
		g->open_rate = 0;
	} else if (strcmp(g->tree, "/") == 0 && probe_is_due(g, &g->opens_probe)) {
		g->opens_probe.next_ms = clock_ms() + OPENS_PAUSE_MS;
		probe_start(g, &g->opens_probe, "mosix-opens", measure_opens, on_opens);
	}
}

void guest_probes_stop(struct guest *g)
{
	probe_stop(g, &g->writes_probe);
	probe_stop(g, &g->opens_probe);
	probe_stop(g, &g->vfork_probe);
}
