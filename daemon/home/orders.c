/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds the messages of orders.h. */
#include "daemon/home/orders.h"

#include <signal.h>
#include <sys/pidfd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/number.h"
#include "common/system/proc.h"
#include "daemon/base/mosixd.h"
#include "daemon/cluster/nodes.h"
#include "daemon/copies/need.h"
#include "job/watcher/deputy_call.h"

#define LATE_STOP_MS 3000 /* after the copy has the SIGCONT */
#define FORWARDS_STOPS TEST_NUMBER("deputy/forwards-stops", 1)

static void send_ref(struct mosixd *d, uint32_t node, uint16_t type, uint64_t job, uint32_t gen)
{
	Mosix__GuestRef m = MOSIX__GUEST_REF__INIT;

	m.has_job = m.has_gen = true;
	m.job = job;
	m.gen = gen;
	/* If the link is down, the next GuestList makes home send it again. */
	(void)node_send(d, node, type, &m.base);
}

void jobs_send_ack(struct mosixd *d, uint32_t node, uint64_t job, uint32_t gen)
{
	send_ref(d, node, MOSIX__MSG_TYPE__MSG_GUEST_EXITED_ACK, job, gen);
}

void jobs_send_kill(struct mosixd *d, uint32_t node, uint64_t job, uint32_t gen)
{
	send_ref(d, node, MOSIX__MSG_TYPE__MSG_GUEST_KILL, job, gen);
}

void job_send_kill(struct job *j)
{
	/* A job that is sought has no generation, and a parked one no node. */
	if (j->copy.gen && j->copy.node)
		jobs_send_kill(j->d, j->copy.node, j->id, j->copy.gen);
}

static void fill_signal(Mosix__GuestSignal *m, const struct job *j, uint32_t signal)
{
	mosix__guest_signal__init(m);
	m->has_job = m->has_gen = m->has_signal = true;
	m->job = j->id;
	m->gen = j->copy.gen;
	m->signal = signal;
}

/* Sends pending signal @i. If it is lost, LIFE_ON_CONTACT or the next tick sends it again. */
static void send_pending_signal(struct job *j, unsigned int i)
{
	Mosix__GuestSignal m;

	fill_signal(&m, j, j->signals.list[i]);
	m.has_all = m.all = m.has_group = m.group = j->signals.to_all >> i & 1;
	m.pid = j->signals.pids[i];
	m.has_pid = m.pid != 0;
	m.has_seq = true;
	m.seq = j->signals.seq - j->signals.count + 1 + i;
	(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL, &m.base);
}

void job_send_signals(struct job *j)
{
	if (!job_is_under_way(j) || j->network.holds_signals)
		return;
	for (unsigned int i = 0; i + j->signals.held < j->signals.count; i++)
		send_pending_signal(j, i);
}

bool job_has_stopped_deputy(const struct job *j)
{
	return j->deputy.pidfd >= 0 && proc_is_stopped(j->deputy.pid) &&
	       !process_has_ended(&j->deputy);
}

bool job_wake_deputy(const struct job *j, bool continues_job)
{
	siginfo_t info = {.si_signo = SIGCONT, .si_code = SI_QUEUE};

	info.si_int = continues_job ? 0 : DEPUTY_STAY_AWAKE;
	return j->deputy.pidfd >= 0 && pidfd_send_signal(j->deputy.pidfd, SIGCONT, &info, 0) == 0;
}

/* A deputy that stops just as it is killed discards the SIGCONT that comes with the kill. */
static bool wake_if_killed(const struct job *j)
{
	_cleanup_free_ char *status = NULL;

	return j->spec->automatic && !(j->spec->split && j->copy.gen == 1) &&
	       proc_read(j->deputy.pid, "status", &status) == 0 &&
	       number_after(status, "\nShdPnd:", 16) >> (DEPUTY_KILL_SIGNAL - 1) & 1 &&
	       job_wake_deputy(j, false);
}

void job_note_stop_or_cont(struct job *j, uint32_t signal)
{
	const bool is_stopping = j->signals.awaits_cont || job_is_frozen(j, LIFE_STOPPED);

	if (signal != SIGSTOP && signal != SIGCONT)
		return;
	j->signals.awaits_cont = j->signals.has_sent_stop = signal == SIGSTOP;
	/* If the deputy has stopped for an earlier SIGSTOP, it may yet learn of the last one. */
	if (signal == SIGCONT &&
	    (job_has_stopped_deputy(j) ? clock_ms() < j->signals.late_stop_ms : is_stopping))
		j->signals.late_stop_ms = clock_ms() + LATE_STOP_MS;
}

static bool wake_if_continued(struct job *j)
{
	const bool is_late = clock_ms() < j->signals.late_stop_ms;

	if (is_late && j->signals.awaits_cont)
		return false;
	/* A user may continue the deputy directly, so home stops waiting for a SIGCONT. */
	j->signals.awaits_cont = false;
	j->signals.late_stop_ms = 0;
	return is_late && job_wake_deputy(j, true);
}

bool job_send_deputy_stop(struct job *j, uint64_t id)
{
	Mosix__GuestSignal m;

	/* The next tick wakes a deputy that has stopped too late. */
	if (!job_is_under_way(j) || !FORWARDS_STOPS ||
	    (clock_ms() < j->signals.late_stop_ms && !j->signals.awaits_cont))
		return false;
	fill_signal(&m, j, SIGSTOP);
	m.has_deputy_stop = true;
	m.deputy_stop = id;
	return node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_SIGNAL, &m.base) == 0;
}

void job_forward_deputy_stop(struct job *j)
{
	if (j->signals.count && clock_ms() < j->signals.late_stop_ms)
		j->signals.late_stop_ms = clock_ms() + LATE_STOP_MS;
	if (!job_is_under_way(j) || !job_has_stopped_deputy(j))
		return;
	if (!wake_if_killed(j) && !wake_if_continued(j) && !job_is_frozen(j, LIFE_STOPPED))
		(void)job_send_deputy_stop(j, (uint64_t)clock_usec());
}

static void send_settings(const struct job *j, bool frozen)
{
	Mosix__GuestSettings m = MOSIX__GUEST_SETTINGS__INIT;
	const Mosix__JobSpec *s = j->spec;
	const struct need need = need_of_spec(s);
	Mosix__Need wire_need = need_to_wire(&need);
	uint32_t home = j->d->config.self;

	m.need = &wire_need;
	m.has_job = m.has_gen = m.has_lock = m.has_frozen = m.has_stay = true;
	m.job = j->id;
	m.gen = j->copy.gen;
	m.lock = s->lock;
	m.has_resident = m.resident = s->resident;
	m.frozen = frozen;
	m.stay = j->d->admin.stay;
	m.n_allowed = s->n_allowed;
	m.allowed = s->allowed;
	if (s->home_only) {
		m.n_allowed = 1;
		m.allowed = &home;
	}
	m.has_memory_hint = m.has_cpu_bound = m.has_io_bound = m.has_job_class = true;
	m.memory_hint = s->spread ? 0 : s->memory_hint;
	m.cpu_bound = s->cpu_bound;
	m.io_bound = s->io_bound;
	m.job_class = s->job_class;
	m.has_pulled_seconds = j->pull.stays_until_ms > clock_ms() && j->copy.node == home;
	m.pulled_seconds = (uint32_t)((j->pull.stays_until_ms - clock_ms()) / 1000);
	m.has_wants_stats = m.wants_stats = s->former_job && !j->checkpoints.is_seen_running;
	m.has_age_ms = true;
	m.age_ms = (uint64_t)(clock_usec() - j->born_usec) / 1000;
	/* If the link is down, home sends the settings again when it comes up. */
	(void)node_send(j->d, j->copy.node, MOSIX__MSG_TYPE__MSG_GUEST_SETTINGS, &m.base);
}

void job_send_settings(const struct job *j)
{
	if (job_is_under_way(j) && !job_is_moving(j) && !job_awaits_recovery(j))
		send_settings(j, job_is_frozen(j, JOB_HELD_BY_USER));
}

void job_thaw_to_move(const struct job *j)
{
	if (job_is_frozen(j, JOB_HELD_BY_USER))
		send_settings(j, false);
}

void jobs_send_settings(struct mosixd *d)
{
	for (struct job *j = jobs_first(d); j; j = j->hh.next)
		job_send_settings(j);
}
