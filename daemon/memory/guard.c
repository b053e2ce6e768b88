/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Measures for the policy of a memory shortage, and carries out its decisions; see guard.h.
 *
 * The guard looks at the free memory again before the jobs can have used it up. While that takes
 * more than a second, the node's sample is enough and no timer runs. The guard measures the copies
 * only when a shortage is near.
 */
#include "daemon/memory/guard.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "ckpt/memory/reservation.h"
#include "common/array.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/system/kernel_file.h"
#include "daemon/balance/balancer.h"
#include "daemon/base/jobs_cgroup.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/compatibility.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/copies/mfs_notices.h"
#include "daemon/memory/park_request.h"
#include "daemon/sample/sample.h"
#include "policy/balance/load.h"
#include "policy/memory/shortage.h"
#include "policy/memory/swapping.h"

#define TICK_MS 1000   /* between two samples of the node */
#define FROZEN_MS 100  /* between two decisions while a copy is frozen */
#define KEEP_MS 5000   /* for which the measurements go on after a shortage */
#define SAVE_MS 60000  /* for which others wait for a checkpoint, whose disk may hang */
#define BUSY_SHARE 100 /* a copy is busy if it uses more than this fraction of a CPU */
#define COST_SHARE 5   /* the measurements take at most this fraction of a CPU */

struct watched {
	struct tenant tenant;
	struct copy *copy;
	uint64_t cpu_usec, faults;
	bool has_awaited_turn; /* at the last decision */
	int64_t saving_ms;     /* the time that its checkpoints have taken in this shortage */
	uint32_t peak_mib;     /* while it was unbounded; 0: it never was */
	uint64_t oom_kills;    /* by the kernel, before that */
	bool has_told_of_kill;
	UT_hash_handle hh;
};

struct memory_guard {
	struct ev_timer timer;
	struct shortage policy;
	struct swapping swapping;
	struct watched *watched;
	struct tenant **tenants;
	size_t tenants_max;
	bool has_frozen, is_resident;
	bool is_due;            /* a copy has started during a shortage */
	int64_t near_ms;        /* when a shortage was last near */
	int64_t decided_ms;     /* the last decision */
	int64_t rests_until_ms; /* see COST_SHARE */
	uint32_t most_free_mib; /* since that decision */
};

/* ------------------------------------------------------------------ measuring */

static struct watched *find_watched(const struct copy *c)
{
	struct watched *w = NULL;

	if (c->d->memory_guard)
		HASH_FIND_PTR(c->d->memory_guard->watched, &c, w);
	return w;
}

void memory_guard_forget(const struct copy *c)
{
	struct watched *w = find_watched(c);

	if (!w)
		return;
	HASH_DEL(c->d->memory_guard->watched, w);
	free(w);
}

/* Tests speed the policy's clock up, so that they need not sit out its patience. */
static int64_t policy_clock_ms(void)
{
	return clock_ms() * TEST_NUMBER("memory/time-factor", 1);
}

/* Returns true if the copy has read from the swap since the last call. */
static bool measure_memory(struct watched *w)
{
	const struct memory_use m = copy_read_memory(w->copy);
	const uint64_t before = w->faults;

	w->tenant.size_mib = mib(m.bytes);
	w->tenant.swapped_mib = mib(m.swapped_bytes);
	w->faults = m.faults;
	return before && m.faults > before;
}

/* Returns NULL if out of memory. */
static struct watched *watch(struct copy *c)
{
	struct watched *w = find_watched(c);

	if (w)
		return w;
	w = calloc(1, sizeof(*w));
	if (!w)
		return NULL;
	w->copy = c;
	w->cpu_usec = copy_read_cpu_usec(c);
	w->tenant.state = c->awaits_memory ? TENANT_FROZEN : TENANT_RUNS;
	measure_memory(w);
	w->tenant.base_mib = c->rss ? mib(c->rss) : w->tenant.size_mib;
	w->tenant.busy_ms = w->tenant.frozen_ms = policy_clock_ms();
	HASH_ADD_PTR(c->d->memory_guard->watched, copy, w);
	return w;
}

static bool is_allowed_on(const struct copy *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->settings.allowed_count; i++)
		if (c->settings.allowed[i] == node)
			return true;
	return !c->settings.allowed_count;
}

/* Returns the memory of the largest other node on which @c is sure to resume. */
static uint32_t largest_elsewhere_mib(const struct copy *c)
{
	const struct node *self = nodes_find(c->d, c->d->config.self);
	const struct cpu own = cpu_of_node(c->d->own_info);
	struct node_facts f;
	uint32_t most = 0;

	if (c->settings.lock || c->settings.stay)
		return 0;
	for (const struct node *n = nodes_first(c->d); n; n = n->hh.next)
		if (!n->self && node_info(n) && balancer_node_facts(n, &f) && f.mem_total > most &&
		    !(f.flags & (NODE_NO_GUESTS | NODE_DRAINING)) &&
		    f.classes >> c->need.job_class & 1 && is_allowed_on(c, n->number) &&
		    compatibility_check(self, n, NULL, NULL) == 0 &&
		    !compatibility_is_other_kind(&own, n))
			most = f.mem_total;
	return most;
}

static void measure(struct watched *w, int64_t elapsed_ms, bool has_swap)
{
	const struct copy *c = w->copy;
	const uint64_t usec = copy_read_cpu_usec(c);
	struct tenant *t = &w->tenant;

	t->is_busy = usec > w->cpu_usec + (uint64_t)elapsed_ms * 1000 / BUSY_SHARE;
	if (usec != w->cpu_usec || has_swap)
		t->is_busy |= measure_memory(w);
	/* On a node that thrashes, a job may work in the kernel for long before it stops. */
	if (t->is_busy && t->awaits_turn && copy_is_freeze_requested(c))
		t->is_busy = false;
	w->cpu_usec = usec;
	if (t->state == TENANT_UNBOUNDED)
		w->peak_mib = MAX(w->peak_mib, t->size_mib);
	t->need = c->need;
	t->need.memory_mib = copy_reserved_mib(c);
	t->is_held = c->settings.frozen || c->frozen_for_dead_home;
	w->saving_ms += c->checkpoint_req ? MIN(elapsed_ms, TICK_MS) : 0;
	t->is_leaving = c->move_number || (copy_is_being_dumped(c) && w->saving_ms < SAVE_MS) ||
			copy_is_being_parked(c) || c->killed || c->discarded;
	t->can_park = copy_may_be_parked(c);
	t->elsewhere_mib = c->awaits_memory ? largest_elsewhere_mib(c) : 0;
}

/* The worker of a move knows what is still to come, once it has heard from the source. */
static uint32_t coming_mib(struct mosixd *d)
{
	uint64_t restores = 0, moves = 0, pending = 0;
	bool has_move = false;

	for (const struct copy *c = copies_first(d); c; c = c->hh.next) {
		if (!copy_is_arriving(c))
			continue;
		has_move |= c->move_number != 0;
		moves += c->arriving_mib;
		restores += c->resume_mib;
	}
	if (has_move)
		pending = mib(reservations_pending_bytes(RESERVATION_FILE));
	return (uint32_t)MIN(restores + (pending ? pending : moves), UINT32_MAX);
}

static uint64_t read_vmstat(const char *key)
{
	char text[16384];

	if (!kernel_file_read("/proc", "vmstat", text, sizeof(text)))
		return 0;
	return kernel_file_number(text, key);
}

/* The kernel counts its kills only for the whole node. */
static bool may_have_lost_process(const struct watched *w)
{
	return w->peak_mib && read_vmstat("oom_kill") != w->oom_kills;
}

static void describe_lost_process(const struct watched *w, struct err *e)
{
	err_set(e, 0,
		"%s ran out of memory when the job had %u MiB, and the kernel killed a process, "
		"probably one of the job's; its results may be incomplete",
		node_title(w->copy->d, w->copy->d->config.self), w->peak_mib);
}

/* A script or a pipeline goes on without the killed process, and may even end with status 0. */
static void tell_of_lost_process(struct watched *w)
{
	Mosix__JobNotice m = MOSIX__JOB_NOTICE__INIT;
	struct err e;

	if (w->has_told_of_kill || w->tenant.size_mib >= w->peak_mib || !may_have_lost_process(w))
		return;
	describe_lost_process(w, &e);
	m.has_job = true;
	m.job = w->copy->key.job;
	m.text = e.text;
	w->has_told_of_kill = notice_send_home(w->copy->d, &m);
}

/* ------------------------------------------------------------------ acting */

static void freeze(const struct watched *w, const struct shortage_view *v)
{
	struct copy *c = w->copy;
	const bool is_new = !c->awaits_memory;

	copy_set_awaits_memory(c, true);
	if (!is_new)
		return;
	c->d->counters.memory_freezes++;
	log_info("Job %s is frozen at %u MiB: only %u MiB of memory are free",
		 jobid_str(c->key.job).s, w->tenant.size_mib, v->free_mib);
}

static void thaw(struct watched *w, const struct shortage_view *v)
{
	struct copy *c = w->copy;

	if (w->tenant.state == TENANT_UNBOUNDED) {
		log_warn("Job %s may take the last memory: no job can move or be parked for it",
			 jobid_str(c->key.job).s);
		c->d->counters.memory_unbounded++;
		w->oom_kills = read_vmstat("oom_kill");
		w->peak_mib = w->tenant.size_mib;
	} else {
		log_info("Job %s no longer waits for memory: %u MiB are free",
			 jobid_str(c->key.job).s, v->free_mib);
	}
	copy_set_awaits_memory(c, false);
}

static void change_turn(struct watched *w)
{
	struct copy *c = w->copy;
	const struct tenant *t = &w->tenant;

	w->has_awaited_turn = t->awaits_turn;
	if (t->awaits_turn) {
		c->d->counters.memory_freezes++;
		log_info(
			"Job %s is frozen at %u MiB: the node is thrashing, so its jobs take turns "
			"in memory",
			jobid_str(c->key.job).s, t->size_mib);
	} else {
		log_info("Job %s has its turn in memory", jobid_str(c->key.job).s);
	}
	copy_set_awaits_memory(c, t->awaits_turn || t->state == TENANT_FROZEN);
}

/* Freezes first, because a thaw takes milliseconds. */
static void act(struct memory_guard *g, const struct shortage_view *v)
{
	for (const struct watched *w = g->watched; w; w = w->hh.next)
		if (w->tenant.action == TENANT_FREEZE)
			freeze(w, v);
	for (struct watched *w = g->watched; w; w = w->hh.next) {
		if (w->tenant.awaits_turn != w->has_awaited_turn)
			change_turn(w);
		if (w->tenant.action == TENANT_THAW && !w->tenant.awaits_turn)
			thaw(w, v);
		else if (w->tenant.action == TENANT_PARK)
			(void)park_request_for_memory(w->copy, w->tenant.resume_mib);
	}
}

static bool has_processes(const struct copy *c)
{
	return c->state == MOSIX__GUEST_STATE__GUEST_RUNNING || copy_is_being_dumped(c);
}

static struct swap_view view_swap(const struct mosixd *d, const struct sample_headroom *h)
{
	return (struct swap_view){
		.ram_mib = h->free_mib,
		.used_percent = h->swap_percent,
		.swapped_in_kib =
			h->has_swap ? read_vmstat("pswpin") * (uint64_t)getpagesize() >> 10 : 0,
		.stalled = sample_details(d)->pressure.memory};
}

static void decide(struct mosixd *d, struct shortage_view *v, const struct sample_headroom *h)
{
	const int64_t now = clock_ms(), cpu_nsec = clock_read_nsec(CLOCK_THREAD_CPUTIME_ID);
	const struct swap_view swap = view_swap(d, h);
	struct memory_guard *g = d->memory_guard;

	if (ARRAY_RESERVE(g->tenants, g->tenants_max, copies_count(d)) < 0)
		return;
	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		struct watched *w = has_processes(c) ? watch(c) : NULL;

		if (!w) {
			memory_guard_forget(c);
			continue;
		}
		measure(w, now - g->decided_ms, h->has_swap);
		tell_of_lost_process(w);
		g->tenants[v->count++] = &w->tenant;
	}
	g->rests_until_ms =
		now + (clock_read_nsec(CLOCK_THREAD_CPUTIME_ID) - cpu_nsec) * COST_SHARE / 1000000;
	g->decided_ms = now;
	g->is_due = false;
	v->tenants = g->tenants;
	v->now_ms = policy_clock_ms();
	v->reserve_mib = load_reserve_mib(v->total_mib, d->config.conf.memory_reserve);
	swapping_decide(&g->swapping, v, &swap);
	shortage_decide(&g->policy, v);
	jobs_cgroup_set_ceiling(h->has_swap ? swapping_ceiling_mib(&g->swapping, v, &swap) << 20
					    : 0);
	act(g, v);
}

/* A daemon that is swapped out would act late, and lose its links. */
static void keep_resident(struct memory_guard *g, bool on)
{
	if (on && !g->is_resident)
		(void)mlockall(MCL_CURRENT | MCL_ONFAULT);
	else if (!on && g->is_resident)
		(void)munlockall();
	g->is_resident = on;
}

/* Ends the measurements, and thaws what it can. */
static void stand_down(struct mosixd *d)
{
	for (struct copy *c = copies_first(d); c; c = c->hh.next) {
		if (c->awaits_memory && c->state_known && !c->move_number &&
		    !copy_is_being_dumped(c))
			copy_set_awaits_memory(c, false);
		memory_guard_forget(c);
	}
	d->memory_guard->policy = (struct shortage){0};
	d->memory_guard->swapping = (struct swapping){0};
	jobs_cgroup_set_ceiling(0);
	keep_resident(d->memory_guard, false);
}

/* ------------------------------------------------------------------ looking */

static void note_frozen(struct mosixd *d)
{
	bool any = false;

	for (const struct copy *c = copies_first(d); c && !any; c = c->hh.next)
		any = c->awaits_memory && !c->exit_report && !c->discarded;
	d->memory_guard->has_frozen = any;
	sample_set_starved(d, any);
}

static bool is_decision_due(const struct memory_guard *g, uint32_t free_mib, int64_t now)
{
	return now >= g->rests_until_ms &&
	       (g->is_due || free_mib + SHORTAGE_GROWTH_MIB <= g->most_free_mib ||
		now >= g->decided_ms + (g->has_frozen ? FROZEN_MS : TICK_MS));
}

/* Jobs under [users] memory get no swap. */
static struct sample_headroom read_headroom(struct mosixd *d)
{
	const struct sample_headroom h = sample_read_headroom(d);

	for (const struct copy *c = copies_first(d); c && d->config.conf.user_memory;
	     c = c->hh.next)
		if (c->in_user_cgroup)
			return (struct sample_headroom){.total_mib = h.total_mib,
							.free_mib = h.free_mib};
	return h;
}

/* Returns the time until the next look. */
static uint32_t look(struct mosixd *d)
{
	const struct sample_headroom h = read_headroom(d);
	struct shortage_view v = {.total_mib = h.total_mib,
				  .free_mib = h.free_mib + h.swap_mib,
				  .coming_mib = coming_mib(d)};
	const uint32_t free_mib = v.free_mib - MIN(v.free_mib, v.coming_mib);
	struct memory_guard *g = d->memory_guard;
	const int64_t now = clock_ms();

	if (g->has_frozen || shortage_is_near(v.total_mib, MIN(free_mib, h.free_mib)))
		g->near_ms = now;
	g->most_free_mib = MAX(g->most_free_mib, free_mib);
	if (now > g->near_ms + KEEP_MS) {
		stand_down(d);
	} else if (is_decision_due(g, free_mib, now)) {
		keep_resident(g, h.has_swap);
		decide(d, &v, &h);
		g->most_free_mib = free_mib;
	}
	return shortage_pause_ms(v.total_mib, free_mib, d->own_info->cpus);
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct mosixd *d = w->data;
	uint32_t pause_ms = TICK_MS;

	if (d->config.conf.memory_guard && copies_count(d))
		pause_ms = look(d);
	else
		stand_down(d);
	note_frozen(d);
	if (d->memory_guard->has_frozen)
		pause_ms = MIN(pause_ms, FROZEN_MS);
	/* Nothing else wakes the guard to remove the ceiling when the last job has gone. */
	if (pause_ms < TICK_MS || d->memory_guard->is_resident)
		timer_restart(loop, w, MIN(pause_ms, TICK_MS) / 1000.0, 0.0);
}

void memory_guard_wake(struct mosixd *d)
{
	struct memory_guard *g = d->memory_guard;
	struct sample_headroom h;

	if (!g || !copies_count(d))
		return;
	h = sample_least_headroom(d);
	if (g->watched || shortage_is_near(h.total_mib, h.free_mib) ||
	    shortage_pause_ms(h.total_mib, h.free_mib, d->own_info->cpus) < TICK_MS)
		timer_restart(d->loop, &g->timer, 0.0, 0.0);
}

void memory_guard_on_start(struct mosixd *d)
{
	if (!d->memory_guard->has_frozen)
		return;
	d->memory_guard->is_due = true;
	memory_guard_wake(d);
}

void memory_guard_describe_end(struct copy *c, Mosix__GuestExited *report)
{
	const struct watched *w = find_watched(c);
	struct err e, both;

	if (!w || report->lost || !may_have_lost_process(w) ||
	    (!report->status && w->has_told_of_kill))
		return;
	if (report->status)
		err_set(&e, 0,
			"the job fits on no node: the kernel killed it at %u MiB on %s, and no "
			"room could be made for it there or elsewhere; give it a larger node, or "
			"swap",
			w->peak_mib, node_title(c->d, c->d->config.self));
	else
		describe_lost_process(w, &e);
	log_warn("Job %s: %s", jobid_str(c->key.job).s, e.text);
	err_set(&both, 0, "%s%s%s", e.text, report->text ? "; also, " : "",
		report->text ? report->text : "");
	free(report->text);
	report->text = strdup(both.text);
}

int memory_guard_new(struct mosixd *d, struct err *e)
{
	struct memory_guard *g = calloc(1, sizeof(*g));

	if (!g)
		return err_sys(e, -ENOMEM, "cannot watch the node's memory");
	d->memory_guard = g;
	for (struct copy *c = copies_first(d); c; c = c->hh.next)
		copy_recover_awaits_memory(c);
	note_frozen(d);
	timer_init(&g->timer, on_timer, d);
	ev_set_priority(&g->timer, EV_MAXPRI);
	timer_restart(d->loop, &g->timer, 0.0, 0.0);
	return 0;
}

void memory_guard_free(struct mosixd *d)
{
	struct memory_guard *g = d->memory_guard;

	if (!g)
		return;
	ev_timer_stop(d->loop, &g->timer);
	free(g->tenants);
	free(g);
	d->memory_guard = NULL;
}
