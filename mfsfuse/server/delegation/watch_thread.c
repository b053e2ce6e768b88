/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Runs the thread that handles the changes which no request has drained, the signals of leases and
 * the changes of the mount table. It also expires recalls and holds.
 */
#include <errno.h>
#include <poll.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/log.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/base/server.h"
#include "mfsfuse/server/delegation/mirrors.h"
#include "mfsfuse/server/delegation/polling.h"
#include "mfsfuse/server/delegation/write_behind.h"
#include "mfsfuse/wire/start_thread.h"

#define TICK_MS 250

static int mountinfo = -1, signals = -1;

static void handle_lease_signals(void)
{
	struct signalfd_siginfo s;

	/* NOLINTNEXTLINE(clang-analyzer-unix.BlockInCriticalSection): it has SFD_NONBLOCK */
	while (read(signals, &s, sizeof(s)) == sizeof(s)) {
		if (s.ssi_signo != (uint32_t)WRITE_GRANT_SIGNAL)
			lease_broken(s.ssi_signo == (uint32_t)LEASE_SIGNAL ? s.ssi_fd : -1);
	}
}

static int run_timeouts(void)
{
	int ms = recalls_expire((uint64_t)clock_ms());

	if (holds_expire((uint64_t)clock_ms()))
		return 1;
	return ms < 0 || ms > TICK_MS ? TICK_MS : ms;
}

static void tick(void)
{
	deleg_drop_disconnected();
	LOCK_SCOPE(&deleg.lock);
	polling_tick();
}

static void *watch_thread(void *arg)
{
	struct pollfd fds[] = {
		{.fd = change_queue_fd(deleg.changes), .events = POLLIN},
		{.fd = signals, .events = POLLIN},
		{.fd = mountinfo, .events = POLLPRI},
	};
	uint64_t ticked = 0;
	int ms = TICK_MS;

	for (;;) {
		if (poll(fds, ARRAY_SIZE(fds), ms) < 0 && errno != EINTR)
			usleep(10000);
		FAIL_POINT("mfs/watch");
		pthread_mutex_lock(&deleg.lock);
		local_changes_drain();
		if (fds[1].revents)
			handle_lease_signals();
		behind_recall();
		mirrors_recall(false);
		if (fds[2].revents & (POLLPRI | POLLERR))
			mount_changes_check();
		ms = run_timeouts();
		pthread_mutex_unlock(&deleg.lock);
		if ((uint64_t)clock_ms() - ticked >= TICK_MS) {
			ticked = (uint64_t)clock_ms();
			tick();
		}
	}
	return NULL;
}

/* ------------------------------------------------------------------ start */

static void signal_set(sigset_t *ret)
{
	sigemptyset(ret);
	sigaddset(ret, LEASE_SIGNAL);
	sigaddset(ret, WRITE_GRANT_SIGNAL);
	sigaddset(ret, SIGIO);
}

void deleg_block_signals(void)
{
	sigset_t set;

	signal_set(&set);
	pthread_sigmask(SIG_BLOCK, &set, NULL);
}

static int open_event_sources(void)
{
	sigset_t set;

	signal_set(&set);
	signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	mountinfo = openat(server.proc, "mountinfo", O_RDONLY | O_CLOEXEC);
	deleg.changes = change_queue_new(CHANGES_ON_SUBVOLUMES);
	if (signals < 0 || mountinfo < 0 || !deleg.changes)
		return -errno;
	return mount_changes_start();
}

void deleg_start(void)
{
	int r;

	pthread_cond_init(&deleg.cond, NULL);
	deleg.files_max = server.pins_max / 8 < 50000 ? server.pins_max / 8 : 50000;
	lease_start();
	behind_start();
	r = open_event_sources();
	if (r == 0)
		r = thread_start(watch_thread, NULL, 0);
	deleg.is_available = r == 0;
	if (r == 0)
		return;
	log_warn("Cannot watch files for changes, so other nodes will not cache them: %s",
		 strerror(-r));
	change_queue_free(steal_ptr(deleg.changes));
}
