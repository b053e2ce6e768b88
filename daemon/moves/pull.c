/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Brings a job home when its tether (doc/tether.md) holds a call that needs home. The guest repeats
 * its request twice a second, so home may ignore one, and forget all in a restart. If the job
 * cannot come, home tells the user, and the call fails or goes on where the job is.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "ckpt/sockets/listening.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/safe_text.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/home/deputy/deputy.h"
#include "daemon/home/jobs.h"
#include "daemon/home/saved/family_save.h"
#include "daemon/moves/move_priv.h"
#include "daemon/tunnels/forwarded_ports.h"
#include "job/link/pull_cause.h"
#include "policy/family/programs.h"

#define MOVE_TRIES 3
#define EARLY_TRIES 40 /* if the last one only came too soon, which would hide the real reason */
/* Both times double with each repetition, this many times at most. */
#define STAY_MS INT64_C(600000)
#define RETRY_MS 10000
#define DECLINE_MS INT64_C(60000)
#define DOUBLINGS 6
/* Searches for servers take at most these fractions of the daemon's time. */
#define ALL_JOBS_SHARE 5
#define ONE_JOB_SHARE 20

static bool is_to_spread(const struct job *j)
{
	return j->pull.cause == PULL_TO_SPREAD;
}

bool pull_needs_room(const struct job *j)
{
	return j->spec->queue && j->pull.cause == PULL_LISTENS;
}

static void warn_of_staying(struct job *j, const char *why)
{
	const char *node = node_title(j->d, j->copy.node);
	struct err e;

	if ((j->pull.cause == PULL_SERVER || j->pull.cause == PULL_DEVICE) && !j->pull.waits)
		err_set(&e, 0, "%s, but that fails on %s, because it cannot move home: %s",
			j->pull.why, node, why);
	else
		err_set(&e, 0,
			j->pull.waits ? "%s; it waits on %s, because it cannot move: %s"
				      : "%s, but does so on %s and not at home, because it cannot "
					"move there: %s",
			j->pull.why, node, why);
	log_warn("Job %s: %s", jobid_str(j->id).s, e.text);
	deputy_send_notice(j, e.text);
}

static void give_up(struct job *j, const char *why)
{
	j->pull.retries_at_ms = clock_ms() + RETRY_MS;
	if (is_to_spread(j) || clock_ms() < j->pull.declines_until_ms)
		return;
	j->pull.declines_until_ms = clock_ms() + (DECLINE_MS << j->pull.refusals);
	j->pull.refusals = MIN(j->pull.refusals + 1, DOUBLINGS);
	j->pull.failures = 0;
	warn_of_staying(j, why);
}

/* The guest of an automatic child knows when that may leave, so its stay only prevents ping-pong.
 */
static int64_t choose_stay_ms(struct job *j)
{
	struct job_pull *p = &j->pull;

	if (!j->spec->automatic)
		return STAY_MS << p->successes;
	if (p->successes)
		p->repeats =
			(uint8_t)program_count_repeats(p->repeats, clock_ms() - p->stays_until_ms);
	return program_stay_ms(p->repeats);
}

void pull_ended(struct job *j, bool moved, const struct err *why)
{
	if (!moved) {
		const bool was_early = why->cause == CAUSE_TOO_SOON;

		/* The job asks again from its new node. */
		if (is_to_spread(j) || why->cause == CAUSE_OVERTAKEN)
			return;
		/* The job can move, so its other calls must still bring it home. */
		if (pull_needs_room(j) && why->cause == CAUSE_NO_ROOM) {
			j->pull.listens_away_until_ms =
				clock_ms() + (DECLINE_MS << j->pull.lacks_room);
			j->pull.lacks_room = MIN(j->pull.lacks_room + 1, DOUBLINGS);
			warn_of_staying(j, why->text);
			return;
		}
		if (++j->pull.failures >= (was_early ? EARLY_TRIES : MOVE_TRIES))
			give_up(j, why->text);
		return;
	}
	j->pull.stays_until_ms = clock_ms() + choose_stay_ms(j);
	if (is_to_spread(j))
		j->pull.spreads_from_ms = clock_ms() + program_stay_ms(j->pull.spreads + 1u);
	else
		j->pull.successes = MIN(j->pull.successes + 1, DOUBLINGS);
	j->pull.failures = 0;
	log_info("Job %s has come home: %s", jobid_str(j->id).s, j->pull.why);
}

/* Returns 1 if home has the server that @m asks for, 0 if not, or -EAGAIN if it cannot look now. */
static int find_service(struct job *j, const Mosix__Pull *m)
{
	static struct time_budget all_jobs;
	struct service s = {.kind = (enum service_kind)m->service,
			    .number = m->number,
			    .name_len = m->name.len};
	int64_t usec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) / 1000;
	bool found;

	if (s.kind == SERVICE_NONE)
		return 1;
	/* That listener only leads back to the job, which has just closed its own. */
	if (s.kind == SERVICE_TCP && forwarded_ports_has(j, s.number))
		return 0;
	if (time_budget_wait(&all_jobs) || time_budget_wait(&j->pull.searches))
		return -EAGAIN;
	if (m->name.len)
		memcpy(s.name, m->name.data, m->name.len);
	found = listening_owner(&s, NULL) != SERVICE_ABSENT;
	usec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) / 1000 - usec;
	time_budget_spend(&all_jobs, usec, ALL_JOBS_SHARE);
	time_budget_spend(&j->pull.searches, usec, ONE_JOB_SHARE);
	return found;
}

static bool declines(const struct job *j)
{
	return clock_ms() < j->pull.declines_until_ms;
}

static void start_pull(struct job *j, const Mosix__Pull *m)
{
	const struct requester who = {.by_daemon = true, .pulls = true};
	struct err e;
	int r;

	snprintf(j->pull.why, sizeof(j->pull.why), "%s", m->text);
	text_make_safe(j->pull.why);
	j->pull.cause = m->cause;
	j->pull.waits = m->waits;
	FAIL_POINT("daemon/pull");
	r = move_start(j, nodes_find(j->d, j->d->config.self), &who, &e);
	if (r < 0 && r != -EAGAIN && r != -EBUSY)
		give_up(j, e.text);
}

bool pull_may_spread(const struct job *j)
{
	return clock_ms() >= j->pull.spreads_from_ms && !j->move.arbiter && !j->move.queued &&
	       !job_is_frozen(j, JOB_HELD) && !family_save_is_closed(j->spec->parent);
}

/* Its processes may be tied to each other. Balancing then takes it away again, as a whole. */
void pull_to_spread(struct job *j)
{
	const Mosix__Pull m = {
		.text = (char *)"it runs several busy processes, which can spread only from there",
		.cause = PULL_TO_SPREAD,
	};

	j->pull.spreads_from_ms = clock_ms() + program_stay_ms(j->pull.spreads);
	j->pull.spreads = MIN(j->pull.spreads + 1, DOUBLINGS);
	start_pull(j, &m);
}

int moves_on_pull(struct mosixd *d, uint32_t from, Mosix__Pull *m)
{
	struct job *j = jobs_find(d, m->job);
	int found;

	if (!m->text || m->service >= SERVICE_KINDS ||
	    m->name.len > sizeof((struct service){0}.name))
		return -EPROTO;
	if (!j || j->copy.node != from || j->copy.gen != m->gen || from == d->config.self)
		return 0;
	found = m->cause == PULL_LISTENS && clock_ms() < j->pull.listens_away_until_ms
			? 0
			: find_service(j, m);
	if (found > 0 && !job_is_moving(j) && !j->move.queued &&
	    (!declines(j) || (m->waits && clock_ms() >= j->pull.retries_at_ms)))
		start_pull(j, m);
	if (found < 0 || (found && !declines(j)))
		return 0;
	m->has_stays = m->stays = found;
	(void)node_send(d, from, MOSIX__MSG_TYPE__MSG_PULL_DECLINED, &m->base);
	return 0;
}
