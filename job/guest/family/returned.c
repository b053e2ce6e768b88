/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Searches a quiet child for obstacles now and then; see returned.h. */
#include "job/guest/family/returned.h"

#include <sys/param.h>

#include "ckpt/engine/engine.h"
#include "common/clock.h"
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
} child;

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
	child.quiet_samples = is_quiet ? child.quiet_samples + 1 : 0;
	if (!is_quiet || inspector_is_busy(&child.inspector) || clock_ms() < child.pauses_until_ms)
		return;
	child.asked_ms = clock_ms();
	obstacles_search(&child.inspector, child.stdio, SEARCH_TO_EXPLAIN, ENGINE_STREAM_VERSION,
			 on_searched);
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
}
