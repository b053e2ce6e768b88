/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Samples and reports the job's usage; see stats.h. */
#include "job/guest/measure/stats.h"

#include <stdlib.h>
#include <sys/param.h>

#include "ckpt/process/snapshot.h"
#include "ckpt/sockets/listening.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/system/cgroup.h"
#include "common/system/freeze_mark.h"
#include "job/container/device_stand_ins.h"
#include "job/container/job_spec.h"
#include "job/guest/event_loop.h"
#include "job/guest/family/returned.h"
#include "job/guest/inspector.h"
#include "job/guest/measure/child_work.h"
#include "job/guest/measure/lister.h"
#include "job/guest/measure/stopped_vfork.h"
#include "job/guest/tether/mappings.h"
#include "job/guest/tether/named_pipes.h"

#define FIRST 0.2 /* seconds to the first sample; most short jobs end sooner */
#define ACTIVE 1.0
#define IDLE_MAX 64.0
#define WAKING 0.3 /* seconds from the daemon's wake-up to the next report */
#define IDLE_DEMAND 20
#define RSS_CHANGE (1u << 20)
#define SAMPLE_SECONDS TEST_NUMBER("guest/inspect-seconds", 20)
#define STOPPED_MOST 20 /* thousandths of a CPU: a job that uses less may be stopped */
#define SUSPECT_MS 10000
#define SEARCH_SHARE 200 /* each search of the job takes at most this fraction of a CPU */
#define CHILD_SEARCH_SHARE 20
#define STALL_USEC 500000 /* a longer search has waited for the link */

struct sample {
	struct usage_numbers numbers;
	bool is_first; /* of its inspector, so it has no rates */
	bool has_stopped_vfork;
	bool listens;
	bool is_quiet, is_crowded; /* see child_work.h */
	struct pipe_waiter waiter; /* if it has waited since the last search */
	struct awaited_input input;
	char mapping[PULL_TEXT_MAX]; /* why a mapping needs home, or empty */
};

struct stats {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct probes *probes;
	struct tether *tether;
	struct inspector inspector;
	ev_timer timer;
	double interval;    /* seconds */
	bool is_report_due; /* it had to wait for the inspector */
	int64_t stop_suspected_until_ms;
	struct usage_numbers last_numbers;
	bool listens, is_crowded, has_told_of_mapping, has_told_of_memory;
	uint64_t max_rss;             /* bytes */
	uint64_t net_bytes, net_rate; /* as the daemon counts them */
	Mosix__GuestStats reported;
};

/* Returns when a search may run again that began at the CPU time @cpu_nsec. */
static int64_t next_search_usec(int64_t cpu_nsec)
{
	return clock_usec() +
	       (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - cpu_nsec) / 1000 * SEARCH_SHARE;
}

/* Runs in the inspector. Repeats its last answer for a while if the job has many descriptors. */
static bool is_listening(const struct job_copy *c)
{
	static int64_t next_usec;
	static bool listens;
	_cleanup_snapshot_ struct snapshot *s = NULL;
	struct listening found;
	int64_t cpu_nsec;

	if (c->spec->network || clock_usec() < next_usec)
		return listens;
	cpu_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	s = snapshot_take(c->cgroup);
	listens = listening_find(s, &found);
	next_usec = next_search_usec(cpu_nsec);
	return listens;
}

/* Runs in the inspector. One search alone may catch a wait for a process of the job itself. */
static void find_lasting_waiter(const struct job_copy *c, struct pipe_waiter *ret)
{
	static struct pipe_waiter found;
	static int64_t next_usec;
	const pid_t before = found.tid;
	int64_t cpu_nsec;

	if (job_copy_is_at_home(c) || !c->spec->tethered || clock_usec() < next_usec)
		return;
	cpu_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	found.shares_shm = job_spec_shares_shm(c->spec);
	named_pipes_find_waiter(c->cgroup, &found);
	next_usec = next_search_usec(cpu_nsec);
	if (found.tid == before)
		*ret = found;
}

/* Runs in the inspector. Its waits count too, because home works meanwhile. */
static void find_written_mapping(const struct job_copy *c, char ret[PULL_TEXT_MAX])
{
	static int64_t next_usec;
	const int64_t begun_usec = clock_usec();
	const int share = c->spec->automatic ? CHILD_SEARCH_SHARE : SEARCH_SHARE;

	if (job_copy_is_at_home(c) || begun_usec < next_usec)
		return;
	mappings_search(c, ret);
	next_usec = clock_usec() + MIN(clock_usec() - begun_usec, STALL_USEC) * share;
}

/* Runs in the inspector. The question says whether a stop is suspected. */
static int take_sample(const struct job_copy *c, const void *question, void *answer)
{
	static struct usage usage;
	const bool *suspected = question;
	struct sample *ret = answer;
	int r = usage.demand ? 0 : usage_open(&usage, c->cgroup);

	ret->is_first = !usage.sampled_ns;
	if (r == 0)
		r = usage_sample(&usage, &ret->numbers);
	if (r == 0 && !ret->is_first && (ret->numbers.used <= STOPPED_MOST || *suspected))
		ret->has_stopped_vfork = stopped_vfork_exists(c->cgroup);
	ret->numbers.processes -= ret->numbers.processes > 2 && job_copy_has_placeholder(c);
	ret->listens = !ret->is_first && is_listening(c);
	find_lasting_waiter(c, &ret->waiter);
	find_written_mapping(c, ret->mapping);
	if (c->spec->automatic)
		awaited_input_search(&ret->input, c->cgroup);
	if (c->spec->automatic && job_copy_is_at_home(c))
		ret->is_quiet = child_work_is_quiet(c, &ret->numbers);
	else if (c->spec->automatic)
		ret->is_crowded = child_work_is_crowded(c, &ret->numbers);
	return r;
}

static void ask_for_sample(struct stats *s, inspector_done_fn *done)
{
	static const struct inspection kind = {"mosix-usage", take_sample, sizeof(bool),
					       sizeof(struct sample), INSPECTOR_MEASURES};
	const bool suspected = clock_ms() < s->stop_suspected_until_ms;

	inspector_ask(&s->inspector, &kind, &suspected, SAMPLE_SECONDS, done);
}

static void schedule_stats(struct stats *s, double seconds)
{
	ev_timer_stop(event_loop, &s->timer);
	ev_timer_set(&s->timer, seconds, 0.0);
	ev_timer_start(event_loop, &s->timer);
}

static bool has_changed(const struct stats *s, const Mosix__GuestStats *m)
{
	uint64_t rss =
		s->reported.rss > m->rss ? s->reported.rss - m->rss : m->rss - s->reported.rss;

	return m->demand >= IDLE_DEMAND || s->reported.demand >= IDLE_DEMAND || rss >= RSS_CHANGE ||
	       m->net_rate != s->reported.net_rate || m->stopped != s->reported.stopped ||
	       m->processes != s->reported.processes || m->listens != s->reported.listens ||
	       m->awaits_memory != s->reported.awaits_memory;
}

static void tell_of_memory(struct stats *s)
{
	if (!s->has_told_of_memory)
		daemon_tell_user(s->daemon, "the job is frozen until its node has memory for it; "
					    "with -q and -m it would wait before it starts");
	s->has_told_of_memory = true;
}

static void send_stats(struct stats *s, const struct usage_numbers *n)
{
	Mosix__GuestStats m = MOSIX__GUEST_STATS__INIT;

	m.has_job = m.has_gen = m.has_cpu_usec = m.has_rss = m.has_processes = true;
	m.has_stopped = m.has_demand = m.has_used = m.has_file_bytes = true;
	m.job = s->copy->job;
	m.gen = s->copy->gen;
	m.cpu_usec = n->cpu_usec;
	m.rss = n->rss;
	m.processes = n->processes;
	m.stopped = s->copy->stopped;
	m.demand = n->demand;
	m.used = n->used;
	m.has_nice = n->has_nice;
	m.nice = n->nice;
	m.file_bytes = n->file_bytes;
	m.has_net_bytes = m.has_net_rate = true;
	m.net_bytes = s->net_bytes;
	m.net_rate = s->net_rate;
	m.has_listens = m.listens = s->listens;
	m.has_is_crowded = m.is_crowded = s->is_crowded;
	m.has_awaits_memory = m.awaits_memory = freeze_mark_is_set(s->copy->cgroup, MARK_MEMORY) &&
						cgroup_is_freeze_requested(s->copy->cgroup);
	if (m.awaits_memory && s->reported.awaits_memory)
		tell_of_memory(s);
	probes_report(s->probes, &m);
	returned_report(&m);
	daemon_send(s->daemon, MOSIX__MSG_TYPE__MSG_GUEST_STATS, &m.base);
	/* An idle child may wait for something that only a sample finds. */
	if (has_changed(s, &m) || s->copy->spec->automatic)
		s->interval = ACTIVE;
	else if (s->interval < IDLE_MAX)
		s->interval *= 2;
	s->reported = m;
}

static void on_written_mapping(struct stats *s, char why[PULL_TEXT_MAX])
{
	why[PULL_TEXT_MAX - 1] = '\0';
	if (!s->has_told_of_mapping)
		daemon_tell_user(s->daemon, "%s, and may have missed changes to it", why);
	s->has_told_of_mapping = true;
	tether_pull(s->tether, why);
}

void stats_send_cpu(const struct stats *s)
{
	Mosix__GuestStats m = MOSIX__GUEST_STATS__INIT;

	if (s->reported.has_job)
		m = s->reported;
	m.has_job = m.has_gen = m.has_cpu_usec = m.has_only_cpu = m.only_cpu = true;
	m.job = s->copy->job;
	m.gen = s->copy->gen;
	if (cgroup_cpu_usec(s->copy->cgroup, &m.cpu_usec) == 0)
		daemon_send(s->daemon, MOSIX__MSG_TYPE__MSG_GUEST_STATS, &m.base);
}

/* Home must learn of a stop even if there are no new numbers. */
static void report_stop(struct stats *s)
{
	if (s->copy->stopped != s->reported.stopped)
		send_stats(s, &s->last_numbers);
}

static void on_sample(void *arg, void *answer)
{
	struct stats *s = arg;
	struct sample *sample = answer;
	const char *warning = device_stand_ins_take_warning(&s->copy->container);

	if (warning)
		daemon_tell_user(s->daemon, "%s", warning);
	if (sample)
		stats_note_rss(s, sample->numbers.rss);
	if (sample && s->copy->spec->automatic)
		tether_note_awaited(s->tether, &sample->input);
	if (sample && sample->waiter.tid) {
		sample->waiter.text[sizeof(sample->waiter.text) - 1] = '\0';
		tether_pull(s->tether, sample->waiter.text);
	}
	if (sample && *sample->mapping)
		on_written_mapping(s, sample->mapping);
	lister_look(false);
	returned_note_sample(sample && sample->is_quiet);
	if (sample && !sample->is_first) {
		s->last_numbers = sample->numbers;
		s->listens = sample->listens;
		s->is_crowded = sample->is_crowded;
		send_stats(s, &sample->numbers);
		if (!s->reported.awaits_memory)
			probes_start(s->probes, &sample->numbers, sample->has_stopped_vfork);
	} else if (!sample) {
		report_stop(s);
	}
	/* A report that was brought forward meanwhile keeps its time. */
	if (s->is_report_due || ev_timer_remaining(event_loop, &s->timer) > WAKING)
		schedule_stats(s, s->is_report_due ? 0.0 : s->interval);
}

static void on_waking_sample(void *arg, void *answer)
{
	struct stats *s = arg;

	schedule_stats(s, s->is_report_due ? 0.0 : WAKING);
}

static void stats_event(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct stats *s = w->data;
	const bool was_due = s->is_report_due;

	s->is_report_due = inspector_is_busy(&s->inspector);
	if (s->is_report_due && was_due)
		report_stop(s);
	/* Skip a frozen job: sampling thousands of processes would take the CPU from criu. */
	if (!s->is_report_due && !job_copy_is_frozen(s->copy))
		ask_for_sample(s, on_sample);
	schedule_stats(s, s->is_report_due ? ACTIVE : s->interval);
}

struct stats *stats_new(const struct job_copy *copy, struct daemon_connection *daemon,
			struct probes *probes, struct tether *tether)
{
	struct stats *s = malloc(sizeof(*s));

	if (!s)
		return NULL;
	*s = (struct stats){.copy = copy, .daemon = daemon, .probes = probes, .tether = tether};
	s->inspector = (struct inspector){.copy = copy, .arg = s};
	ev_init(&s->timer, stats_event);
	s->timer.data = s;
	return s;
}

void stats_start(struct stats *s)
{
	s->interval = ACTIVE;
	schedule_stats(s, FIRST);
}

void stats_stop(struct stats *s)
{
	ev_timer_stop(event_loop, &s->timer);
	probes_stop_measuring(s->probes);
	inspector_stop(&s->inspector);
}

void stats_soon(struct stats *s)
{
	if (ev_is_active(&s->timer))
		schedule_stats(s, 0.0);
}

/*
 * Takes a fresh sample first, or the report would average the new activity over the long idle time.
 */
void stats_wake(struct stats *s)
{
	if (!ev_is_active(&s->timer) || s->interval <= ACTIVE)
		return;
	s->interval = ACTIVE;
	schedule_stats(s, ACTIVE);
	if (!inspector_is_busy(&s->inspector))
		ask_for_sample(s, on_waking_sample);
}

/* Searches for a while, because a single search misses a parent that a thaw has just woken. */
void stats_suspect_stop(struct stats *s)
{
	s->stop_suspected_until_ms = clock_ms() + SUSPECT_MS;
	stats_wake(s);
}

/*
 * Stores the counts for the next report and brings that forward: a job that uses the network is not
 * idle.
 */
void stats_net(struct stats *s, const Mosix__GuestNet *m)
{
	s->net_bytes = m->bytes;
	s->net_rate = m->rate;
	if (ev_is_active(&s->timer) && s->interval > ACTIVE) {
		s->interval = ACTIVE;
		schedule_stats(s, WAKING);
	}
}

void stats_note_rss(struct stats *s, uint64_t bytes)
{
	if (s->max_rss < bytes)
		s->max_rss = bytes;
}

uint64_t stats_max_rss(const struct stats *s)
{
	return s->max_rss;
}
