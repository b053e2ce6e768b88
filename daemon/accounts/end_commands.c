/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps each user's line of --on-end commands, and starts them; see end_commands.h. */
#include "daemon/accounts/end_commands.h"

#include <errno.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/accounts/command_spec.h"
#include "daemon/base/mosixd.h"
#include "daemon/home/ended/ended_jobs.h"
#include "daemon/home/ended/on_end.h"
#include "daemon/home/jobs.h"
#include "daemon/home/life.h"
#include "daemon/queue/turns.h"

#define RUNNING_PER_USER 4
#define DUE_BYTES_PER_USER TEST_NUMBER("on-end/bytes", 16u << 20)
#define DUE_BYTES_MAX (128u << 20)
#define FAILED_STARTS_MAX 100
#define RETRY_SECONDS 5.0

static struct command {
	uint64_t ended_job;
	struct user *user;
	ProtobufCBinaryData spec; /* empty unless it is due */
	enum {
		WAITING, /* in its user's line */
		STARTED, /* it has a job */
		ADOPTED, /* the same, from a daemon that has ended since */
	} state;
	unsigned int failed_starts;
	struct command *prev, *next;
	UT_hash_handle hh;
} *commands;

static struct user {
	uint32_t uid;
	struct command *line;
	unsigned int running;
	size_t due_bytes;
	bool is_stuck; /* the last start was refused */
	int64_t rests_until_ms;
	UT_hash_handle hh;
} *users;

static size_t due_bytes;
static struct ev_timer timer;

static struct command *find_command(uint64_t ended_job)
{
	struct command *c;

	HASH_FIND(hh, commands, &ended_job, sizeof(ended_job), c);
	return c;
}

static struct command *command_new(const Mosix__JobSpec *spec)
{
	_cleanup_free_ struct command *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	HASH_FIND(hh, users, &spec->uid, sizeof(spec->uid), c->user);
	if (!c->user) {
		c->user = calloc(1, sizeof(*c->user));
		if (!c->user)
			return NULL;
		c->user->uid = spec->uid;
		HASH_ADD(hh, users, uid, sizeof(spec->uid), c->user);
	}
	c->ended_job = spec->ended_job;
	HASH_ADD(hh, commands, ended_job, sizeof(c->ended_job), c);
	DL_APPEND(c->user->line, c);
	return steal_ptr(c);
}

static void leave_line(struct command *c)
{
	if (c->state != WAITING)
		return;
	DL_DELETE(c->user->line, c);
	c->user->running++;
	c->state = STARTED;
}

/* Returns true if @c was due. */
static bool drop_spec(struct command *c)
{
	const size_t bytes = c->spec.len;

	c->user->due_bytes -= bytes;
	due_bytes -= bytes;
	free(c->spec.data);
	c->spec = (ProtobufCBinaryData){0};
	return bytes > 0;
}

static void command_free(struct command *c)
{
	struct user *u = c->user;

	drop_spec(c);
	leave_line(c);
	HASH_DEL(commands, c);
	free(c);
	if (--u->running || u->line)
		return;
	HASH_DEL(users, u);
	free(u);
}

/* True while the users' directories may be missing. */
static bool is_booting(struct mosixd *d, struct err *e)
{
	return !d->counters.started[0] && !d->counters.started[1] &&
	       turns_check_home(d, e) == -EAGAIN;
}

/* Returns false if home takes no job now. Otherwise it may free @c and its user. */
static bool start_command(struct mosixd *d, struct command *c)
{
	struct job *j = NULL;
	struct err e;

	if (!is_booting(d, &e))
		j = on_end_add_job(d, c->spec, &e);
	if (!j && !c->user->is_stuck)
		log_warn("The --on-end commands of user %u must wait: %s", c->user->uid, e.text);
	c->user->is_stuck = !j;
	if (!j)
		return false;
	leave_line(c);
	(void)FAIL_POINT("on-end/recorded");
	JOB_STEP(j, BEGIN);
	return true;
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct user *u, *next;

	HASH_ITER (hh, users, u, next) {
		if (!u->line || u->running >= RUNNING_PER_USER)
			continue;
		if (clock_ms() >= u->rests_until_ms && start_command(w->data, u->line))
			timer_restart(loop, w, 0.0, 0.0);
		else if (!ev_is_active(w))
			timer_restart(loop, w, RETRY_SECONDS, 0.0);
	}
}

static void start_soon(struct mosixd *d)
{
	ev_timer_stop(d->loop, &timer);
	timer_start(d->loop, &timer, on_timer, d, 0.0, 0.0);
}

int end_commands_add(struct mosixd *d, ProtobufCBinaryData spec)
{
	_cleanup_(msg_freep) Mosix__JobSpec *m =
		msg_unpack(&mosix__job_spec__descriptor, spec.data, spec.len);
	_cleanup_free_ uint8_t *copy = malloc(spec.len);
	struct command *c;

	if (!m || !m->has_uid || !m->detach || !m->ended_job || !m->n_argv ||
	    !m->argv[m->n_argv - 1].len)
		return -EINVAL;
	if (find_command(m->ended_job))
		return 0;
	c = copy ? command_new(m) : NULL;
	if (!c)
		return -ENOMEM;
	if (c->user->due_bytes >= DUE_BYTES_PER_USER || due_bytes >= DUE_BYTES_MAX) {
		command_free(c);
		return -ENOBUFS;
	}
	memcpy(copy, spec.data, spec.len);
	c->spec = (ProtobufCBinaryData){spec.len, steal_ptr(copy)};
	c->user->due_bytes += spec.len;
	due_bytes += spec.len;
	start_soon(d);
	return 0;
}

void end_commands_remove(uint64_t ended_job)
{
	struct command *c = find_command(ended_job);

	if (c)
		command_free(c);
}

uint64_t end_commands_first_waiting(uint32_t uid)
{
	const struct user *u;

	HASH_FIND(hh, users, &uid, sizeof(uid), u);
	return u && u->line ? u->line->ended_job : 0;
}

void end_commands_each_due(void (*fn)(ProtobufCBinaryData spec))
{
	for (const struct command *c = commands; c; c = c->hh.next)
		if (c->spec.len)
			fn(c->spec);
}

void end_commands_free(struct mosixd *d)
{
	ev_timer_stop(d->loop, &timer);
	while (commands)
		command_free(commands);
}

bool end_commands_adopt(struct job *j)
{
	struct command *c = find_command(j->spec->ended_job);

	if (!c && j->spec->ended_job)
		c = command_new(j->spec);
	if (!c)
		return false;
	leave_line(c);
	c->state = ADOPTED;
	/* After a reboot nobody knows whether it has run. */
	return (job_is_sought(j) || !job_is_starting(j)) && drop_spec(c);
}

bool end_commands_job_recorded(struct job *j)
{
	struct command *c = find_command(j->spec->ended_job);

	return c && job_is_under_way(j) && drop_spec(c);
}

static bool may_start_later(const struct command *c, const struct job *j)
{
	return job_may_start_again(j) && c->failed_starts < FAILED_STARTS_MAX;
}

bool end_commands_job_ended(struct job *j)
{
	struct command *c = find_command(j->spec->ended_job);
	const enum job_result result = job_result(j);
	bool was_due;

	if (!c || c->state == WAITING)
		return false;
	start_soon(j->d);
	/* A daemon has ended before a guest had the job, or this node lacks something now. */
	if ((c->state == ADOPTED || may_start_later(c, j)) && c->spec.len && !j->life.is_killed) {
		if (c->state != ADOPTED)
			c->user->rests_until_ms = clock_ms() + (int64_t)(RETRY_SECONDS * 1000);
		c->failed_starts += j->end.never_ran != NEVER_RAN_FOR_HOME;
		c->state = WAITING;
		c->user->running--;
		DL_APPEND(c->user->line, c);
		return false;
	}
	j->d->counters.end_commands[result == JOB_DONE]++;
	if (result != JOB_DONE)
		log_warn("The --on-end command of job %s has not succeeded; see job %s",
			 jobid_str(c->ended_job).s, jobid_str(j->id).s);
	was_due = drop_spec(c);
	/* No deputy tells the user of the failed start. */
	if (was_due)
		(void)ended_jobs_add(j);
	command_free(c);
	return was_due;
}
