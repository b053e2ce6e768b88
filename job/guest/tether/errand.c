/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the deputy, and then home's other jobs; see errand.h. */
#include "job/guest/tether/errand.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>

#include "ckpt/process/far_semaphore.h"
#include "common/system/cgroup.h"
#include "job/guest/event_loop.h"
#include "job/watcher/deputy_call.h"
#include "policy/family/programs.h"

#define ASK_SECONDS 0.5 /* between two requests to home */
/* How long the result of a signal waits for an interrupted kill() to start again. */
#define RESULT_SECONDS 5.0
#define PAUSE_SECONDS 0.2 /* without errands, for a move */
#define CHATTER_CALLS 500

struct errand {
	const struct job_copy *copy;
	struct daemon_connection *daemon;
	struct streams *streams;
	enum {
		ERRAND_NONE,
		ERRAND_AT_DEPUTY, /* who tries the processes of home; or at mosix-names */
		ERRAND_AT_JOBS,   /* home tries those of its other jobs */
		ERRAND_DONE,
	} state;
	uint64_t serial;
	struct errand_result result;
	ev_tstamp asked_at, done_at, paused_until;
	struct {
		unsigned int count; /* calls of the library that the deputy has made */
		uint64_t cpu_usec;  /* the job's, before the first of them */
	} chatter;
};

struct errand *errand_new(const struct job_copy *copy, struct daemon_connection *daemon,
			  struct streams *streams)
{
	struct errand *e = malloc(sizeof(*e));

	if (e)
		*e = (struct errand){.copy = copy, .daemon = daemon, .streams = streams};
	return e;
}

bool errand_is_from_proxy(const struct errand *e, const struct held_call *call)
{
	return job_copy_may_spread(e->copy) && call->number == SYS_kill && call->args[1] < NSIG &&
	       call->args[0] > (PROXY_PID_BIT | 1) && call->args[0] <= INT32_MAX &&
	       (uint32_t)call->args[2];
}

static void ask_other_jobs(struct errand *e)
{
	const struct held_call *call = &e->result.what;
	Mosix__Kill m = MOSIX__KILL__INIT;

	m.has_job = m.has_gen = m.has_serial = m.has_pid = m.has_signal = true;
	m.job = e->copy->job;
	m.gen = e->copy->gen;
	m.serial = e->serial;
	m.pid = (uint32_t)call->args[0];
	m.signal = (uint32_t)call->args[1];
	m.has_tree = errand_is_from_proxy(e, call);
	if (m.has_tree) {
		m.pid &= ~PROXY_PID_BIT;
		m.tree = (uint32_t)call->args[2];
	}
	daemon_send(e->daemon, MOSIX__MSG_TYPE__MSG_KILL_ASK, &m.base);
	e->state = ERRAND_AT_JOBS;
	e->asked_at = ev_now(event_loop);
}

/* A detached job has no deputy, but mosix-names has its user's rights too. */
static void ask_names(struct errand *e)
{
	const uint64_t *args = e->result.what.args;
	uint32_t words[] = {htole32((uint32_t)args[0]), htole32((uint32_t)args[1])};

	daemon_ask_names(e->daemon, MOSIX__LOOKUP_KIND__LOOKUP_KILL, e->serial, words,
			 sizeof(words));
	e->state = ERRAND_AT_DEPUTY;
	e->asked_at = ev_now(event_loop);
}

bool errand_is_active(const struct errand *e)
{
	return e->state != ERRAND_NONE;
}

bool errand_can_start(const struct errand *e)
{
	return e->state == ERRAND_NONE && !job_copy_is_frozen(e->copy) &&
	       ev_now(event_loop) >= e->paused_until;
}

void errand_start_call(struct errand *e, const struct held_call *what,
		       const struct deputy_call *call)
{
	e->result = (struct errand_result){*what, -ESRCH, false, *call};
	e->serial++;
	if (streams_call(e->streams, call->kind, call->args) < 0)
		return;
	e->state = ERRAND_AT_DEPUTY;
	/* A post has no result, so a harmless call follows it. */
	if (call->kind == LINK_CALL_POST &&
	    streams_call(e->streams, LINK_CALL_VALUE, call->args) < 0)
		(void)errand_take_result(e, 0);
}

void errand_start_kill(struct errand *e, const struct held_call *what, bool is_for_group)
{
	e->result = (struct errand_result){*what, -ESRCH, is_for_group, {}};
	e->serial++;
	if (errand_is_from_proxy(e, what))
		ask_other_jobs(e);
	else if (e->copy->spec->detach)
		ask_names(e);
	else if (!streams_ask_kill(e->streams, is_for_group ? 0 : (uint32_t)what->args[0],
				   (uint16_t)what->args[1]))
		e->state = ERRAND_AT_DEPUTY;
}

static bool is_signal(const struct held_call *call)
{
	return call->number == SYS_kill || call->number == SYS_pidfd_open;
}

static void finish(struct errand *e)
{
	/* The process lives, but the job can have no pidfd of it. Programs then use its PID. */
	if (e->result.what.number == SYS_pidfd_open && e->result.value != -ESRCH)
		e->result.value = -ENOSYS;
	e->state = ERRAND_DONE;
	e->done_at = ev_now(event_loop);
}

/* Returns true if the job has hardly computed during the last CHATTER_CALLS. */
static bool count_chatter(struct errand *e)
{
	const uint64_t before = e->chatter.cpu_usec;

	if (++e->chatter.count % CHATTER_CALLS || job_copy_is_at_home(e->copy) ||
	    cgroup_cpu_usec(e->copy->cgroup, &e->chatter.cpu_usec) < 0)
		return false;
	return program_is_too_chatty(CHATTER_CALLS, (e->chatter.cpu_usec - before) / 1000);
}

bool errand_take_result(struct errand *e, int64_t result)
{
	const struct held_call *call = &e->result.what;

	if (e->state != ERRAND_AT_DEPUTY)
		return false;
	e->result.value = e->result.call.kind == LINK_CALL_POST ? 0 : result;
	/* Another user's process at home may happen to have the PID of one in a job. */
	if (is_signal(call) && (pid_t)call->args[0] > 0 &&
	    (result == -ESRCH || (result == -EPERM && (uint32_t)call->args[1])))
		ask_other_jobs(e);
	else
		finish(e);
	return call->number == FAR_CALL && result >= 0 && count_chatter(e);
}

void errand_take_name_reply(struct errand *e, const Mosix__NameLookup *m)
{
	if (m->serial == e->serial && m->data.len == sizeof(uint32_t))
		(void)errand_take_result(e, -(int64_t)le_get16(m->data.data));
}

void errand_take_kill_answer(struct errand *e, const Mosix__Kill *m)
{
	if (e->state != ERRAND_AT_JOBS || m->serial != e->serial)
		return;
	if (m->error != ESRCH)
		e->result.value = m->error ? -EPERM : 0;
	finish(e);
}

void errand_serve(struct errand *e)
{
	const bool is_at_names =
		e->state == ERRAND_AT_DEPUTY && e->copy->spec->detach && is_signal(&e->result.what);

	if (e->state != ERRAND_AT_JOBS && !is_at_names)
		return;
	if (kill(e->result.what.tid, 0) < 0)
		errand_end(e);
	else if (ev_now(event_loop) >= e->asked_at + ASK_SECONDS)
		(is_at_names ? ask_names : ask_other_jobs)(e);
}

const struct errand_result *errand_find_result(const struct errand *e)
{
	return e->state == ERRAND_DONE ? &e->result : NULL;
}

bool errand_is_for(const struct errand *e, const struct held_call *call)
{
	const struct held_call *own = &e->result.what;

	return call->tid == own->tid && call->number == own->number &&
	       (uint32_t)call->args[0] == (uint32_t)own->args[0] &&
	       (uint32_t)call->args[1] == (uint32_t)own->args[1];
}

void errand_end(struct errand *e)
{
	e->state = ERRAND_NONE;
}

/* Keeps the result while its caller cannot run. Signal 0 has no effect, so it may repeat. */
void errand_await_caller(struct errand *e)
{
	if (e->copy->stopped || cgroup_is_freeze_requested(e->copy->cgroup))
		e->done_at = ev_now(event_loop);
	if (!(uint32_t)e->result.what.args[1] || kill(e->result.what.tid, 0) < 0 ||
	    ev_now(event_loop) > e->done_at + RESULT_SECONDS)
		errand_end(e);
}

bool errand_lets_go(struct errand *e, struct err *why)
{
	if (e->state == ERRAND_NONE)
		return true;
	e->paused_until = ev_time() + PAUSE_SECONDS;
	return err_set(why, false, "it is %s of its home; try again in a moment",
		       is_signal(&e->result.what) ? "sending a signal to a process"
						  : "waiting for a semaphore or file");
}
