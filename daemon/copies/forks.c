/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Follows the node's last PID, and finds the copies of the new ones; see forks.h. */
#include "daemon/copies/forks.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/fd.h"
#include "common/job_id.h"
#include "common/number.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/watchers.h"

constexpr double TICK_SECONDS = 0.02;
constexpr uint32_t PIDS_MAX = 2048; /* in one tick; with more, all guests look */

static struct ev_timer tick;
static int counter = -1;
/* A PID is given out before its process shows, so each is looked at in two ticks. */
static uint32_t last, before_last;

static void ask_for_list(struct copy *c, bool repeats)
{
	Mosix__ProcessList m = MOSIX__PROCESS_LIST__INIT;

	m.has_repeats = m.repeats = repeats;
	(void)copy_send(c, MOSIX__MSG_TYPE__MSG_PROCESS_LIST_REQUEST, &m.base);
}

static uint32_t read_counter(void)
{
	char text[16] = "";

	return pread(counter, text, sizeof(text) - 1, 0) > 0 ? (uint32_t)number_after(text, "", 10)
							     : 0;
}

static void on_tick(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	const uint32_t now = read_counter(), first = before_last;
	const bool are_many = now - first > PIDS_MAX;
	struct copy *asked = nullptr;

	before_last = last;
	last = now;
	if (!copies_first(w->data))
		ev_timer_stop(loop, w);
	for (struct copy *c = copies_first(w->data); are_many && c; c = c->hh.next)
		if (c->state == MOSIX__GUEST_STATE__GUEST_RUNNING)
			ask_for_list(c, false);
	for (uint32_t pid = now; !are_many && pid > first; pid--) {
		struct copy *c = copies_find_member(w->data, (pid_t)pid);

		if (c && c != asked)
			ask_for_list(asked = c, false);
	}
}

void forks_watch(struct copy *c)
{
	if (counter < 0)
		counter = open("/proc/sys/kernel/ns_last_pid", O_RDONLY | O_CLOEXEC);
	if (ev_is_active(&tick))
		return;
	last = before_last = read_counter();
	timer_start(c->d->loop, &tick, on_tick, c->d, TICK_SECONDS, TICK_SECONDS);
}

void forks_stop(struct mosixd *d)
{
	ev_timer_stop(d->loop, &tick);
	counter = fd_close(counter);
}

void forks_repeat_lists(struct mosixd *d, uint32_t home)
{
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		if (jobid_home(c->key.job) == home)
			ask_for_list(c, true);
}
