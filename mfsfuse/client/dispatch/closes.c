/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps a table of the files whose close counts, and lists of the closes and early writes that are
 * under way; see closes.h.
 */
#include "mfsfuse/client/dispatch/closes.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/fail_point.h"
#include "common/mfs/job_marks.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "mfsfuse/client/base/callers.h"
#include "mfsfuse/client/base/requests.h"
#include "mfsfuse/client/dispatch/open_requests.h"
#include "mfsfuse/client/inodes/calls.h"
#include "mfsfuse/client/inodes/inodes.h"
#include "mfsfuse/wire/daemon_link.h"
#include "mfsfuse/wire/start_thread.h"

#define WAIT_MS 2000
#define CATCH_UP_MS 200 /* for the kernel's queue of requests to become empty */
#define IDLE_TICKS 5    /* without such a file, after which the order of requests is given up */
#define ASIDE_MAX 256   /* requests of one job; further ones do not wait */

/* A job with such files or with early writes. Job 0 stands for all other programs. */
struct closer {
	uint64_t job;
	unsigned int files, writes, aside;
	UT_hash_handle hh;
};

/* A server keeps the order of the requests for one of these. */
struct place {
	const struct peer *peer;
	uint64_t mount;
};

/* A close, or an early write. */
struct close {
	uint64_t handle; /* of the file; for a write, the number of its entry */
	struct closer *closer;
	uint64_t number;     /* its place in the order of both; 0: it is not under way */
	int64_t end_ms;      /* from then on nobody waits for it */
	struct place shared; /* of a write to a file that others may have open; else zeroed */
	UT_hash_handle hh;
	struct close *prev, *next;
};

struct request_aside {
	struct closer *closer;
	uint64_t mark, write_mark;
	struct place place;
	size_t len;
	uint64_t request[];
};

struct barrier {
	uint64_t number, job, mark;
	unsigned int connection;
	struct barrier *prev, *next;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects all state of this file */
static pthread_cond_t ended = PTHREAD_COND_INITIALIZER;
static struct closer *closers;
static struct close *expected, *under_way, *writes;
static struct barrier *barriers;
static uint64_t last_number;
static atomic_uint shared_writes;
static unsigned int idle_ticks;
static int wake_fd = -1;

/* ------------------------------------------------------------------ the tables, under the lock */

static struct close *find_close(uint64_t handle)
{
	struct close *c;

	HASH_FIND(hh, expected, &handle, sizeof(handle), c);
	return c;
}

static struct closer *find_closer(uint64_t job)
{
	struct closer *c;

	HASH_FIND(hh, closers, &job, sizeof(job), c);
	return c;
}

static struct closer *get_closer(uint64_t job)
{
	struct closer *c = find_closer(job);

	if (c)
		return c;
	HASH_ADD_NEW(closers, job, job, c);
	if (c && job)
		job_mark_set(job, JOB_MARK_CLOSES, NULL);
	return c;
}

static void free_closer_if_idle(struct closer *c)
{
	if (c->files || c->writes || c->aside)
		return;
	if (c->job)
		job_mark_clear(c->job, JOB_MARK_CLOSES);
	HASH_DEL(closers, c);
	free(c);
}

static void set_under_way(struct close **list, struct close *c)
{
	c->number = ++last_number;
	c->end_ms = clock_ms() + WAIT_MS;
	DL_APPEND(*list, c);
}

/* Returns an item of @job up to @mark that is still worth waiting for, or NULL. */
static const struct close *find_awaited(const struct close *list, uint64_t job, uint64_t mark)
{
	const int64_t now_ms = clock_ms();

	for (const struct close *c = list; c && c->number <= mark; c = c->next)
		if (c->closer->job == job && now_ms < c->end_ms)
			return c;
	return NULL;
}

/* Returns a close or write of @job that the request @r has to wait for, or NULL. */
static const struct close *find_ahead(uint64_t job, const struct request_aside *r)
{
	const struct close *c = find_awaited(writes, job, r->write_mark);

	while (c && (!c->shared.peer ||
		     (c->shared.peer == r->place.peer && c->shared.mount == r->place.mount)))
		c = find_awaited(c->next, job, r->write_mark);
	return c ? c : find_awaited(under_way, job, r->mark);
}

/* ------------------------------------------------------------------ files */

static void add_close(uint64_t handle, uint64_t job)
{
	struct closer *closer;
	struct close *c;

	LOCK_SCOPE(&lock);
	idle_ticks = 0;
	closer = find_close(handle) ? NULL : get_closer(job);
	if (!closer)
		return;
	HASH_ADD_NEW(expected, handle, handle, c);
	if (c) {
		c->closer = closer;
		closer->files++;
	}
	free_closer_if_idle(closer);
}

void closes_expect(struct file *f)
{
	if (peer_is_sealed(f->peer) || !TEST_NUMBER("mfs/close-order", 1))
		return;
	add_close(file_handle(f), f->rec->job);
	open_requests_keep_order();
}

void closes_end(uint64_t handle)
{
	struct close *c;

	LOCK_SCOPE(&lock);
	c = find_close(handle);
	if (!c)
		return;
	HASH_DEL(expected, c);
	if (c->number)
		DL_DELETE(under_way, c);
	c->closer->files--;
	free_closer_if_idle(c->closer);
	free(c);
	pthread_cond_broadcast(&ended);
	if (barriers)
		(void)eventfd_write(wake_fd, 1);
}

/* ------------------------------------------------------------------ early writes */

static struct place place_of(const struct inode *i)
{
	return i ? (struct place){i->peer, i->fh.mount} : (struct place){};
}

void closes_begin_write(uint64_t entry, uint64_t job, const struct call *write)
{
	struct closer *closer;
	struct close *c;

	if (!job)
		return;
	LOCK_SCOPE(&lock);
	closer = get_closer(job);
	c = closer ? malloc(sizeof(*c)) : NULL;
	if (!c)
		return;
	*c = (struct close){.handle = entry, .closer = closer};
	if (write->h.flags & MFS_FLAG_OUTPUT)
		c->shared = place_of(write->inode);
	shared_writes += c->shared.peer != NULL;
	closer->writes++;
	set_under_way(&writes, c);
}

/* The job keeps its mark until a barrier or a tick, or each write might have to set it again. */
void closes_end_write(uint64_t entry)
{
	struct close *c;

	LOCK_SCOPE(&lock);
	DL_SEARCH_SCALAR(writes, c, handle, entry);
	if (!c)
		return;
	DL_DELETE(writes, c);
	c->closer->writes--;
	if (c->shared.peer) {
		shared_writes--;
		pthread_cond_broadcast(&ended);
	}
	if (barriers)
		(void)eventfd_write(wake_fd, 1);
	free(c);
}

/* ------------------------------------------------------------------ requests */

uint64_t closes_note_request(const struct fuse_in_header *h, size_t len)
{
	const struct fuse_release_in *in = (const void *)(h + 1);
	struct close *c;

	LOCK_SCOPE(&lock);
	if (h->opcode != FUSE_RELEASE)
		return under_way ? last_number : 0;
	c = len >= sizeof(*h) + sizeof(*in) ? find_close(in->fh) : NULL;
	if (!c || c->number)
		return 0;
	set_under_way(&under_way, c);
	return c->number - 1;
}

static bool tells_nobody(uint32_t opcode)
{
	switch (opcode) {
	case FUSE_ACCESS:
	case FUSE_BATCH_FORGET:
	case FUSE_FORGET:
	case FUSE_GETATTR:
	case FUSE_GETXATTR:
	case FUSE_INTERRUPT:
	case FUSE_LOOKUP:
	case FUSE_OPENDIR:
	case FUSE_READ:
	case FUSE_READDIR:
	case FUSE_READDIRPLUS:
	case FUSE_READLINK:
	case FUSE_RELEASEDIR:
		return true;
	default:
		return false;
	}
}

static void await_turn(const struct request_aside *r)
{
	LOCK_SCOPE(&lock);
	for (const struct close *c; (c = find_ahead(r->closer->job, r));) {
		const struct timespec end = clock_deadline(c->end_ms - clock_ms());

		pthread_cond_clockwait(&ended, &lock, CLOCK_MONOTONIC, &end);
	}
	r->closer->aside--;
	free_closer_if_idle(r->closer);
}

static void *run_aside(void *arg)
{
	struct request_aside *r = arg;
	const struct fuse_buf buf = {.size = r->len, .mem = r->request};

	await_turn(r);
	request_adopt(((const struct fuse_in_header *)buf.mem)->unique);
	fuse_session_process_buf(client.se, &buf);
	free(r);
	return NULL;
}

static struct place find_place(uint64_t node)
{
	_cleanup_inode_ struct inode *i = inode_get(node);

	return place_of(i);
}

bool closes_put_aside(const struct fuse_in_header *h, size_t len, uint64_t mark)
{
	const bool is_release = h->opcode == FUSE_RELEASE;
	struct request_aside head = {.mark = mark, .len = len}, *r;
	const struct close *c;
	uint64_t job;

	if ((!mark && !shared_writes) || tells_nobody(h->opcode) || (!is_release && !h->pid))
		return false;
	job = is_release ? 0 : caller_job((pid_t)h->pid);
	head.place = find_place(h->nodeid);
	LOCK_SCOPE(&lock);
	head.write_mark = last_number;
	/* A release has no caller, and belongs to the job of its file. */
	c = is_release ? find_close(((const struct fuse_release_in *)(h + 1))->fh) : NULL;
	c = find_ahead(c ? c->closer->job : job, &head);
	r = c && c->closer->aside < ASIDE_MAX ? malloc(sizeof(*r) + len) : NULL;
	if (!r)
		return false;
	*r = head;
	r->closer = c->closer;
	memcpy(r->request, h, len);
	if (thread_start(run_aside, r, 0) < 0) {
		free(r);
		return false;
	}
	c->closer->aside++;
	return true;
}

/* ------------------------------------------------------------------ barriers */

int closes_open_wake_fd(void)
{
	wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return wake_fd;
}

static struct barrier *take_passed_barrier(void)
{
	struct closer *closer;
	struct barrier *b;

	LOCK_SCOPE(&lock);
	DL_FOREACH (barriers, b)
		if (!find_awaited(under_way, b->job, b->mark) &&
		    !find_awaited(writes, b->job, b->mark))
			break;
	if (!b)
		return NULL;
	DL_DELETE(barriers, b);
	closer = find_closer(b->job);
	if (closer)
		free_closer_if_idle(closer);
	else
		job_mark_clear(b->job, JOB_MARK_CLOSES); /* an earlier process may have left it */
	return b;
}

static bool has_files(uint64_t job)
{
	const struct closer *c;

	LOCK_SCOPE(&lock);
	c = find_closer(job);
	return c && c->files;
}

int closes_answer_barriers(struct chan *c)
{
	int r = 0;

	for (struct barrier *b; r >= 0 && (b = take_passed_barrier()); free(b)) {
		Mosix__MfsBarrier m = MOSIX__MFS_BARRIER__INIT;

		m.has_number = true;
		m.number = b->number;
		if (b->connection == dlink_connection_count())
			r = msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_BARRIER_ACK, &m.base, -1);
	}
	return r;
}

int closes_begin_barrier(struct chan *c, const Mosix__MfsBarrier *m)
{
	struct barrier *b = malloc(sizeof(*b));

	if (!b)
		return 0; /* mosixd stops waiting by itself */
	if (has_files(m->job))
		open_requests_catch_up(CATCH_UP_MS);
	pthread_mutex_lock(&lock);
	*b = (struct barrier){.number = m->number,
			      .job = m->job,
			      .mark = last_number,
			      .connection = dlink_connection_count()};
	DL_APPEND(barriers, b);
	pthread_mutex_unlock(&lock);
	return closes_answer_barriers(c);
}

int closes_tick(struct chan *c)
{
	struct closer *closer, *next;

	pthread_mutex_lock(&lock);
	HASH_ITER (hh, closers, closer, next)
		free_closer_if_idle(closer);
	if (!expected && ++idle_ticks == IDLE_TICKS)
		open_requests_forget_order();
	pthread_mutex_unlock(&lock);
	return closes_answer_barriers(c);
}
