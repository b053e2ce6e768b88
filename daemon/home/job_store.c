/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the thread that writes the records of detached jobs to disk, and its queue (job_store.h). */
#include "daemon/home/job_store.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "daemon/base/journal.h"
#include "daemon/base/mosixd.h"

/* Delay before a failed write is retried; the disk may be full. */
#define RETRY_SECONDS 10.0

/* A write or removal. At most one per job is queued: a later order replaces the earlier. */
struct store_request {
	uint64_t job;
	uint8_t *data; /* NULL: remove the record */
	size_t len;
	unsigned int writes; /* number of writes to report to job_stored() */
	int result;
	struct store_request *prev, *next;
};

struct job_store {
	struct mosixd *d;
	pthread_t thread;
	pthread_mutex_t lock; /* protects the fields down to @stopping */
	pthread_cond_t cond;
	struct store_request *queued, *current, *done;
	bool stopping;
	struct store_request
		*failed; /* to be retried; only the loop uses the fields from here on */
	struct ev_timer retry_timer;
	struct ev_async written; /* wakes the loop */
	bool failure_logged;
};

static void order_free(struct store_request *o)
{
	free(o->data);
	free(o);
}

/* ------------------------------------------------------------------ the thread */

static int execute_order(const struct store_request *o)
{
	_cleanup_fd_ int dir = open(JOURNAL_DETACHED, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const struct jobid_text name = jobid_str(o->job);

	if (dir < 0)
		return -errno;
	if (o->data)
		return file_replace_at(dir, name.s, o->data, o->len, 0600);
	return unlinkat(dir, name.s, 0) < 0 && errno != ENOENT ? -errno : 0;
}

static struct store_request *next_order(struct job_store *s)
{
	struct store_request *o;

	LOCK_SCOPE(&s->lock);
	while (!s->queued && !s->stopping)
		pthread_cond_wait(&s->cond, &s->lock);
	o = s->queued;
	if (o)
		DL_DELETE(s->queued, o);
	s->current = o;
	return o;
}

static void *write_orders(void *arg)
{
	struct job_store *s = arg;
	struct store_request *o;

	while ((o = next_order(s))) {
		o->result = execute_order(o);
		pthread_mutex_lock(&s->lock);
		s->current = NULL;
		DL_APPEND(s->done, o);
		pthread_mutex_unlock(&s->lock);
		ev_async_send(s->d->loop, &s->written);
	}
	return NULL;
}

/* ------------------------------------------------------------------ the loop */

static void log_write_error(struct job_store *s, const struct store_request *o)
{
	if (o->result < 0 && !s->failure_logged)
		log_err("Cannot write to %s: %s. Until this is fixed, detached jobs will not "
			"survive a reboot of this node",
			JOURNAL_DETACHED, strerror(-o->result));
	s->failure_logged = o->result < 0;
}

static struct store_request *take_done(struct job_store *s)
{
	LOCK_SCOPE(&s->lock);
	return steal_ptr(s->done);
}

static struct store_request *find_order(struct store_request *from, uint64_t job)
{
	struct store_request *o;

	LL_SEARCH_SCALAR(from, o, job, job);
	return o;
}

/*
 * Passes the unreported writes of @o to a later order for the same job. Returns false if there is
 * none.
 */
static bool pass_to_later_order(struct job_store *s, const struct store_request *o,
				struct store_request *rest)
{
	struct store_request *later = find_order(rest, o->job);

	LOCK_SCOPE(&s->lock);
	if (!later)
		later = find_order(s->done, o->job);
	if (!later && s->current && s->current->job == o->job)
		later = s->current;
	if (!later)
		later = find_order(s->queued, o->job);
	if (later)
		later->writes += o->writes;
	return later;
}

static void schedule_retry(struct job_store *s, struct store_request *o)
{
	DL_APPEND(s->failed, o);
	if (!ev_is_active(&s->retry_timer))
		timer_restart(s->d->loop, &s->retry_timer, RETRY_SECONDS, 0.0);
}

static void on_written(struct ev_loop *loop, struct ev_async *w, int revents)
{
	struct job_store *s = w->data;
	struct store_request *o, *next;

	DL_FOREACH_SAFE (take_done(s), o, next) {
		log_write_error(s, o);
		if (o->writes && job_stored(s->d, o->job, o->writes, o->result))
			o->writes = 0;
		if (o->result < 0 && !pass_to_later_order(s, o, next))
			schedule_retry(s, o);
		else
			order_free(o);
	}
}

/* Replaces the order for the same job in *@list, if there is one: @o takes over its writes. */
static void absorb_order(struct store_request **list, struct store_request *o)
{
	struct store_request *earlier = find_order(*list, o->job);

	if (!earlier)
		return;
	DL_DELETE(*list, earlier);
	o->writes += earlier->writes;
	order_free(earlier);
}

static void queue_order(struct job_store *s, struct store_request *o)
{
	absorb_order(&s->failed, o);
	pthread_mutex_lock(&s->lock);
	absorb_order(&s->queued, o);
	DL_APPEND(s->queued, o);
	pthread_cond_signal(&s->cond);
	pthread_mutex_unlock(&s->lock);
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job_store *s = w->data;
	struct store_request *o, *next, *list = s->failed;

	s->failed = NULL;
	DL_FOREACH_SAFE (list, o, next)
		queue_order(s, o);
}

int job_store_write(struct mosixd *d, uint64_t job, const ProtobufCMessage *record)
{
	struct store_request *o = calloc(1, sizeof(*o));
	int r;

	if (!o)
		return -ENOMEM;
	o->job = job;
	o->writes = 1;
	r = msg_pack(record, &o->data, &o->len);
	if (r < 0) {
		free(o);
		return r;
	}
	queue_order(d->job_store, o);
	return 0;
}

void job_store_remove(struct mosixd *d, uint64_t job)
{
	struct store_request *o = calloc(1, sizeof(*o));

	/* The stale record is harmless: the next daemon finds that no node has the job. */
	if (!o)
		return;
	o->job = job;
	queue_order(d->job_store, o);
}

/* Starts the thread with all signals blocked, because the loop handles them. */
static int start_thread(struct job_store *s)
{
	sigset_t all, before;
	int r;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	r = -pthread_create(&s->thread, NULL, write_orders, s);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return r;
}

int job_store_new(struct mosixd *d, struct err *e)
{
	struct job_store *s = calloc(1, sizeof(*s));
	int r;

	if (!s)
		return err_sys(e, -ENOMEM, "Cannot create the store for records of detached jobs");
	s->d = d;
	pthread_mutex_init(&s->lock, NULL);
	pthread_cond_init(&s->cond, NULL);
	ev_async_init(&s->written, on_written);
	s->written.data = s;
	ev_async_start(d->loop, &s->written);
	timer_init(&s->retry_timer, on_retry, s);
	r = start_thread(s);
	if (r < 0) {
		ev_async_stop(d->loop, &s->written);
		free(s);
		return err_sys(e, r, "Cannot start a thread that writes to %s", JOURNAL_DETACHED);
	}
	d->job_store = s;
	return 0;
}

void job_store_free(struct mosixd *d)
{
	struct job_store *s = d->job_store;
	struct store_request *o, *next;

	if (!s)
		return;
	pthread_mutex_lock(&s->lock);
	s->stopping = true;
	pthread_cond_signal(&s->cond);
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->thread, NULL);
	ev_async_stop(d->loop, &s->written);
	ev_timer_stop(d->loop, &s->retry_timer);
	DL_CONCAT(s->done, s->failed);
	DL_FOREACH_SAFE (s->done, o, next)
		order_free(o);
	free(s);
	d->job_store = NULL;
}
