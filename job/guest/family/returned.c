/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets the child spread, and searches it for obstacles when it is quiet; see returned.h. */
#include "job/guest/family/returned.h"

#include <sys/param.h>

#include "ckpt/engine/engine.h"
#include "ckpt/process/tasks.h"
#include "common/cleanup.h"
#include "common/clock.h"
#include "common/job_id.h"
#include "common/log.h"
#include "job/guest/family/splitter.h"
#include "job/guest/family/watcher_process.h"
#include "job/guest/move/obstacles.h"

#define QUIET_SAMPLES 2  /* in a row */
#define SEARCH_SHARE 100 /* a pause is this many times as long as the search before it */
#define PAUSE_MAX_MS 3000

static struct {
	const struct job_copy *copy; /* NULL for other jobs */
	struct daemon_connection *daemon;
	const struct stdio *stdio;
	struct inspector inspector;
	unsigned int quiet_samples;
	int64_t asked_ms, pauses_until_ms;
	bool is_free; /* of obstacles, at the last search */
	bool spreads;
} child;

/* A user can have only 128 watchers by default, so a lone worker gets none. */
static void spread_if_several(void)
{
	const struct job_copy *c = child.copy;
	_cleanup_free_ pid_t *pids = NULL;
	struct err e;

	if (child.spreads || tasks_list(c->cgroup, &pids) <= 2 + job_copy_has_placeholder(c))
		return;
	child.spreads = true;
	if (splitter_start(c, child.daemon, child.stdio, &e) < 0 ||
	    watcher_process_start(c, c->init, &e) < 0)
		log_warn("Job %s cannot spread its programs: %s", jobid_str(c->job).s, e.text);
}

static void on_searched(void *arg, void *answer)
{
	const struct obstacles *o = obstacles_from(answer);
	const int64_t now_ms = clock_ms();

	child.is_free = o && !o->count && !*o->harm.text;
	child.pauses_until_ms =
		now_ms + MIN((now_ms - child.asked_ms) * SEARCH_SHARE, PAUSE_MAX_MS);
	inspector_stop(&child.inspector);
}

void returned_note_sample(bool is_quiet)
{
	if (!child.copy || !child.copy->init ||
	    job_copy_state(child.copy) != MOSIX__GUEST_STATE__GUEST_RUNNING)
		return;
	spread_if_several();
	child.quiet_samples = is_quiet && !splitter_is_busy() ? child.quiet_samples + 1 : 0;
	if (!child.quiet_samples || inspector_is_busy(&child.inspector) ||
	    clock_ms() < child.pauses_until_ms)
		return;
	child.asked_ms = clock_ms();
	obstacles_search(&child.inspector, child.stdio, SEARCH_TO_EXPLAIN, on_searched);
}

void returned_report(Mosix__GuestStats *m)
{
	m->has_needs_home = child.copy != NULL;
	m->needs_home = !child.is_free || child.quiet_samples < QUIET_SAMPLES;
}

void returned_begin(const struct job_copy *copy, struct daemon_connection *daemon,
		    const struct stdio *stdio)
{
	if (!copy->spec->automatic || !job_copy_is_at_home(copy))
		return;
	child.copy = child.inspector.copy = copy;
	child.daemon = daemon;
	child.stdio = stdio;
	spread_if_several();
}
