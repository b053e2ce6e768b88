/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Acts for a child job among its relatives at home; see child_job.h. */
#include "cli/run/deputy/child_job.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/run/family/proxy.h"
#include "cli/run/family/semaphores.h"
#include "common/clock.h"
#include "common/fd.h"

#define RETRY_USEC 10000
#define STALLED_MS 200 /* a reader that takes nothing for this long may be waiting for the job */

static_assert(FAR_NAME_BYTES == LINK_CALL_WORDS * sizeof(uint64_t), "a name fills a call");

struct child_job {
	struct child_job_parts parts;

	/* Offsets by stream, which keep the order between the job's output and its calls. */
	uint64_t
		posted[LINK_STREAM_END]; /* LINK_FLUSH at the last post of a thread that wrote it */
	uint64_t stalled[LINK_STREAM_END]; /* 1 + the offset at which its reader has stopped */
	bool has_new_want;
};

struct child_job *child_job_new(struct child_job_parts parts)
{
	struct child_job *c = malloc(sizeof(*c));

	if (c)
		*c = (struct child_job){.parts = parts};
	return c;
}

void child_job_free(struct child_job *c)
{
	free(c);
}

static uint64_t find_behind(const struct child_job *c, const uint64_t *offsets)
{
	uint64_t streams = 0;

	for (unsigned int i = 0; i < endpoint_stream_end(c->parts.ep); i++)
		streams |= outputs_is_behind(c->parts.outputs, i, offsets) ? link_output_bit(i) : 0;
	return streams;
}

static bool is_stalled(struct child_job *c, unsigned int stream)
{
	const uint64_t at = 1 + endpoint_delivered_total(c->parts.ep, stream);

	if (stream == LINK_TTY_OUT || fd_poll(outputs_fd(c->parts.outputs, stream), POLLOUT,
					      c->stalled[stream] == at ? 0 : STALLED_MS))
		return false;
	c->stalled[stream] = at;
	return true;
}

/* At home a full pipe stops only the thread that writes it, so the calls of a pool pass one. */
bool child_job_holds(struct child_job *c, const struct link_frame *f)
{
	if (f->kind != LINK_CALL && f->kind != LINK_KILL && f->kind != LINK_ORPHANS)
		return false;
	for (unsigned int i = 0; i < endpoint_stream_end(c->parts.ep); i++)
		if (outputs_is_behind(c->parts.outputs, i, outputs_flushed(c->parts.outputs)) &&
		    (f->kind != LINK_CALL || !is_stalled(c, i)))
			return true;
	return c->has_new_want;
}

bool child_job_has_new_want(const struct child_job *c)
{
	return c->has_new_want;
}

void child_job_note_poll(struct child_job *c)
{
	c->has_new_want = false;
}

void child_job_post(struct child_job *c)
{
	semaphores_post(find_behind(c, c->posted));
}

static void lead(struct child_job *c, bool session)
{
	signals_unwatch_group(c->parts.signals);
	if (session)
		(void)setsid();
	else
		(void)setpgid(0, 0);
	signals_watch_group(c->parts.signals);
}

/* The deputy serves nothing else meanwhile. It has delivered all output that is not stalled. */
static int wait_for_semaphore(sem_t *s, int ms)
{
	const int64_t nsec = clock_read_nsec(CLOCK_MONOTONIC) + ms * INT64_C(1000000);

	if (!ms)
		return sem_trywait(s) < 0 ? -EAGAIN : 0;
	return sem_clockwait(s, CLOCK_MONOTONIC,
			     &(struct timespec){nsec / 1000000000, nsec % 1000000000}) < 0
		       ? -FAR_AGAIN
		       : 0;
}

/* A signal that has come first may end the caller, which would then never post. */
static int take_semaphore(struct child_job *c, sem_t *s, int ms)
{
	int r;

	if (signals_take_news(c->parts.signals))
		return -FAR_AGAIN;
	r = wait_for_semaphore(s, ms);
	if (r < 0 || !fd_poll(signals_fd(c->parts.signals), POLLIN, 0))
		return r;
	(void)sem_post(s);
	return -FAR_AGAIN;
}

static int call_semaphore(struct child_job *c, enum link_call call, const uint64_t *args, int ms)
{
	const uint64_t *written = outputs_flushed(c->parts.outputs);
	struct semaphore *sem = semaphores_find(args[0]);
	int value = 0;

	if (!sem)
		return -EINVAL;
	/*
	 * A thread whose output waits must take no lock, because its post would wait too. A lock
	 * whose post waits already is the exception: Python holds up all threads while it tries
	 * one.
	 */
	if (call == LINK_CALL_WAIT && !sem->late_posts && args[2] & find_behind(c, written)) {
		usleep(RETRY_USEC);
		return -FAR_AGAIN;
	}
	if (call == LINK_CALL_WAIT)
		return take_semaphore(c, sem->real, ms);
	if (call == LINK_CALL_VALUE)
		return sem_getvalue(sem->real, &value) < 0 ? -errno : value;
	sem->late_posts++;
	sem->streams |= args[2];
	for (unsigned int s = 0; s < endpoint_stream_end(c->parts.ep); s++)
		if (args[2] & link_output_bit(s))
			c->posted[s] = written[s];
	child_job_post(c);
	return 0;
}

static int open_semaphore(struct child_job *c, const char name[FAR_NAME_BYTES])
{
	const int r = semaphores_open(name);

	if (r == -EMFILE)
		voice_say(c->parts.voice,
			  "a worker on another node can open only %d semaphores; pass it fewer "
			  "locks and queues, or do not use --spread",
			  FAR_SEMAPHORES_MAX);
	return r;
}

int64_t child_job_call(struct child_job *c, enum link_call call,
		       const uint64_t args[LINK_CALL_WORDS])
{
	const int ms = (int)MIN(args[1], FAR_WAIT_MS);
	int r;

	if (call == LINK_CALL_OPEN)
		return open_semaphore(c, (const char *)args);
	if (call != LINK_CALL_POLL)
		return call_semaphore(c, call, args, ms);
	if (args[0] >= LINK_STREAM_END || inputs_fd(c->parts.inputs, (unsigned int)args[0]) < 0)
		return -EBADF;
	r = fd_poll(inputs_fd(c->parts.inputs, (unsigned int)args[0]), POLLIN, ms);
	return r || !ms ? r : -FAR_AGAIN;
}

int child_job_obey(struct child_job *c, const struct link_frame *f)
{
	c->has_new_want |= f->kind == LINK_WANT;
	if (f->kind == LINK_DESCENDANT)
		proxies_add((pid_t)le_get32(f->data));
	else if (f->kind == LINK_LEADS)
		lead(c, f->arg);
	else if (f->kind == LINK_WANT && f->arg == LINK_TTY_IN)
		terminal_take_keys(c->parts.terminal);
	else if (f->kind == LINK_WANT)
		return inputs_demand(c->parts.inputs, f->arg, le_get64(f->data),
				     le_get32(f->data + sizeof(uint64_t)));
	return 0;
}

/* If we cannot fork, our parent waits for the orphans too. */
bool child_job_hand_over(struct child_job *c)
{
	const struct child_job_parts *p = &c->parts;
	int ends[2];
	pid_t heir;
	char byte;

	if (connection_is_heir(p->connection) || pipe2(ends, O_CLOEXEC) < 0)
		return false;
	terminal_leave_keys(p->terminal);
	signals_unwatch_group(p->signals);
	heir = fork();
	if (heir == 0) {
		close(ends[0]);
		signals_forget_kill(p->signals);
		connection_become_heir(p->connection, ends[1]);
		signals_watch_group(p->signals);
		connection_redial(p->connection);
		return false;
	}
	close(ends[1]);
	/* Home would kill the job if we ended before it knows the heir. */
	(void)fd_read_full(ends[0], &byte, 1);
	close(ends[0]);
	return heir > 0;
}
