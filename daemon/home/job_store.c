/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Queues the records of detached jobs, and writes them in batches (job_store.h). */
#include "daemon/home/job_store.h"

#include <errno.h>
#include <ev.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uthash.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/mfs/lost_copies.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/second_tick.h"
#include "daemon/base/storage/disk_task.h"
#include "daemon/base/storage/journal.h"
#include "daemon/home/jobs.h"
#include "job/scratch/folder.h"

/* Delay before a failed write is retried; the disk may be full. */
#define RETRY_SECONDS 10.0
/* A batch takes up to this many orders from each queue, so no queue waits for another to empty. */
#define ORDERS_PER_QUEUE 16

enum queue {
	QUEUE_STARTS,
	QUEUE_JOBS,    /* other changes of the jobs in the table */
	QUEUE_BACKLOG, /* no process waits for these */
	QUEUE_FAILED,  /* waits for the timer, and gives nothing to a batch */
	QUEUES,
};

/* A write or removal. At most one per job is queued: a later order replaces the earlier. */
struct store_request {
	uint64_t job;
	uint8_t *data; /* NULL: remove the record */
	size_t len;
	unsigned int writes; /* number of writes to report to stored() */
	int fd, result;
	enum queue queue;
	struct store_request *prev, *next;
	UT_hash_handle hh;
};

struct job_store {
	struct mosixd *d;
	job_stored_fn *stored;
	struct disk_task writer;
	struct store_request *batch; /* the writer has it, or it is being reported */
	struct store_request *queues[QUEUES];
	struct store_request *by_job; /* the orders in the queues */
	struct ev_timer retry_timer;
	struct ev_periodic tick;
	bool is_writing;
	bool failure_logged;
};

static void order_free(struct store_request *o)
{
	free(o->data);
	free(o);
}

static void free_orders(struct store_request *list)
{
	struct store_request *o, *next;

	DL_FOREACH_SAFE (list, o, next)
		order_free(o);
}

/* ------------------------------------------------------------------ the thread */

struct draft_name {
	char s[JOBID_TEXT_MAX + sizeof(".tmp")];
};

/* journal_read() removes such a file if we die before it has its final name. */
static struct draft_name draft_name(const struct store_request *o)
{
	struct draft_name name;

	snprintf(name.s, sizeof(name.s), "%s.tmp", jobid_str(o->job).s);
	return name;
}

static int write_draft(int dir, struct store_request *o)
{
	int r;

	scratch_reserve_release(o->len);
	o->fd = openat(dir, draft_name(o).s, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
		       0600);
	if (o->fd < 0)
		return -errno;
	r = fd_write_full(o->fd, o->data, o->len);
	(void)sync_file_range(o->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	return r;
}

static void adopt_draft(int dir, struct store_request *o)
{
	o->fd = fd_close(o->fd);
	if (o->result == 0 && renameat(dir, draft_name(o).s, dir, jobid_str(o->job).s) < 0)
		o->result = -errno;
	if (o->result < 0)
		(void)unlinkat(dir, draft_name(o).s, 0);
}

static int remove_record(int dir, const struct store_request *o)
{
	return unlinkat(dir, jobid_str(o->job).s, 0) < 0 && errno != ENOENT ? -errno : 0;
}

/*
 * Takes all records through each step together. The file system then commits its journal twice for
 * the batch, not for each record. syncfs() would also wait for the data of all other programs.
 * Returns an error that concerns the whole batch, or 0.
 */
static int execute_steps(struct store_request *batch)
{
	_cleanup_fd_ int dir = open(JOURNAL_DETACHED, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct store_request *o;
	bool has_written = false;

	if (dir < 0)
		return -errno;
	(void)lost_copies_save(); /* the next tick tries again */
	DL_FOREACH (batch, o)
		o->result = o->data ? write_draft(dir, o) : remove_record(dir, o);
	DL_FOREACH (batch, o)
		if (o->data && o->result == 0 &&
		    sync_file_range(o->fd, 0, 0, SYNC_FILE_RANGE_WAIT_AFTER) < 0)
			o->result = -errno;
	DL_FOREACH (batch, o)
		if (o->data && o->result == 0 && fdatasync(o->fd) < 0)
			o->result = -errno;
	DL_FOREACH (batch, o) {
		if (!o->data)
			continue;
		adopt_draft(dir, o);
		has_written = true;
	}
	return has_written && fsync(dir) < 0 ? -errno : 0;
}

static int write_batch(void *store)
{
	return execute_steps(((struct job_store *)store)->batch);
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

static struct store_request *find_order(const struct job_store *s, uint64_t job)
{
	struct store_request *o;

	HASH_FIND(hh, s->by_job, &job, sizeof(job), o);
	return o;
}

static void enqueue(struct job_store *s, struct store_request *o, enum queue queue)
{
	o->queue = queue;
	DL_APPEND(s->queues[queue], o);
	HASH_ADD(hh, s->by_job, job, sizeof(o->job), o);
}

static struct store_request *dequeue(struct job_store *s, struct store_request *o)
{
	DL_DELETE(s->queues[o->queue], o);
	HASH_DEL(s->by_job, o);
	return o;
}

static struct store_request *take_batch(struct job_store *s)
{
	struct store_request *batch = NULL;

	for (int queue = 0; queue < QUEUE_FAILED; queue++) {
		for (int i = 0; i < ORDERS_PER_QUEUE && s->queues[queue]; i++) {
			struct store_request *o = dequeue(s, s->queues[queue]);

			DL_APPEND(batch, o);
		}
	}
	return batch;
}

static void start_batch(struct job_store *s)
{
	if (s->is_writing)
		return;
	s->batch = take_batch(s);
	s->is_writing = s->batch;
	if (s->is_writing)
		disk_task_start(&s->writer);
}

/* An empty batch saves the lost copies. */
static void on_tick(struct ev_loop *loop, struct ev_periodic *w, int revents)
{
	struct job_store *s = w->data;

	if (s->is_writing || lost_copies_are_saved())
		return;
	s->is_writing = true;
	disk_task_start(&s->writer);
}

/* A later order for the same job takes over the unreported writes of @o. */
static void schedule_retry(struct job_store *s, struct store_request *o)
{
	struct store_request *later = find_order(s, o->job);

	if (later) {
		later->writes += o->writes;
		order_free(o);
		return;
	}
	enqueue(s, o, QUEUE_FAILED);
	if (!ev_is_active(&s->retry_timer))
		timer_restart(s->d->loop, &s->retry_timer, RETRY_SECONDS, 0.0);
}

static void on_written(void *store, int r)
{
	struct job_store *s = store;
	struct store_request *o, *next;

	DL_FOREACH_SAFE (s->batch, o, next) {
		if (r < 0)
			o->result = r;
		log_write_error(s, o);
		if (o->writes && s->stored(s->d, o->job, o->writes, o->result))
			o->writes = 0;
		if (o->result < 0)
			schedule_retry(s, o);
		else
			order_free(o);
	}
	s->batch = NULL;
	s->is_writing = false;
	start_batch(s);
}

/* A detached job has a client until mosix-run has printed its number. */
static enum queue queue_for(struct mosixd *d, uint64_t job)
{
	const struct job *j = jobs_find(d, job);

	if (!j)
		return QUEUE_BACKLOG;
	return job_is_starting(j) || j->client ? QUEUE_STARTS : QUEUE_JOBS;
}

static void queue_order(struct job_store *s, struct store_request *o)
{
	struct store_request *earlier = find_order(s, o->job);

	if (earlier) {
		o->writes += earlier->writes;
		order_free(dequeue(s, earlier));
	}
	enqueue(s, o, queue_for(s->d, o->job));
	start_batch(s);
}

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct job_store *s = w->data;

	while (s->queues[QUEUE_FAILED])
		queue_order(s, dequeue(s, s->queues[QUEUE_FAILED]));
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

int job_store_new(struct mosixd *d, job_stored_fn *stored, struct err *e)
{
	struct job_store *s = calloc(1, sizeof(*s));

	if (!s)
		return err_sys(e, -ENOMEM, "Cannot create the store for records of detached jobs");
	s->d = d;
	s->stored = stored;
	s->writer = (struct disk_task){
		.loop = d->loop, .work = write_batch, .done = on_written, .arg = s};
	timer_init(&s->retry_timer, on_retry, s);
	lost_copies_load();
	second_tick_start(d->loop, &s->tick, on_tick, s);
	d->job_store = s;
	return 0;
}

void job_store_free(struct mosixd *d)
{
	struct job_store *s = d->job_store;
	struct store_request *batch;

	if (!s)
		return;
	(void)disk_task_wait(&s->writer);
	ev_timer_stop(d->loop, &s->retry_timer);
	ev_periodic_stop(d->loop, &s->tick);
	(void)lost_copies_save();
	while ((batch = take_batch(s))) {
		(void)execute_steps(batch);
		free_orders(batch);
	}
	HASH_CLEAR(hh, s->by_job);
	free_orders(s->queues[QUEUE_FAILED]);
	free_orders(s->batch);
	free(s);
	d->job_store = NULL;
}
