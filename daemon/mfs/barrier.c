/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends MfsBarrier to the programs of /mfs, and runs their callbacks (barrier.h). */
#include "daemon/mfs/barrier.h"

#include <stdlib.h>
#include <utlist.h>

#include "common/log.h"
#include "daemon/base/connection.h"
#include "daemon/base/mosixd.h"
#include "daemon/mfs/mfs.h"
#include "daemon/mfs/sealed_trees.h"

#define WAIT_SECONDS 2.0

enum kind { FOR_CHANGES, FOR_POLLED_CHANGES, FOR_CLOSES };

struct pending_barrier {
	struct mosixd *d;
	enum kind kind;
	uint64_t number;
	mfs_barrier_fn *fn;
	uint64_t a, b;
	struct ev_timer timer;
	struct pending_barrier *prev, *next;
};

static uint64_t last_number;

static void barrier_free(struct pending_barrier *s)
{
	DL_DELETE(s->d->barriers, s);
	ev_timer_stop(s->d->loop, &s->timer);
	free(s);
}

static void barrier_complete(struct pending_barrier *s)
{
	const struct pending_barrier copy = *s;

	barrier_free(s);
	copy.fn(copy.d, copy.a, copy.b);
}

static void barrier_on_timeout(struct ev_loop *loop, struct ev_timer *w, int revents)
{
	struct pending_barrier *s = w->data;

	if (s->kind == FOR_CLOSES)
		log_warn(
			"mosix-mfs did not confirm a job's closes in time; its locks may end late");
	else
		log_warn(
			"mosix-mfsd did not confirm its cache recalls in time; other nodes may see "
			"stale files");
	barrier_complete(s);
}

static bool barrier_begin(struct mosixd *d, enum kind kind, mfs_barrier_fn *fn, uint64_t a,
			  uint64_t b)
{
	Mosix__MfsBarrier m = MOSIX__MFS_BARRIER__INIT;
	struct conn *c = kind == FOR_CLOSES ? mfs_client_conn(d) : mfs_server_conn(d);
	struct pending_barrier *s = c ? calloc(1, sizeof(*s)) : NULL;

	if (!s)
		return false;
	s->d = d;
	s->kind = kind;
	s->number = ++last_number;
	s->fn = fn;
	s->a = a;
	s->b = b;
	m.has_polls = m.polls = kind == FOR_POLLED_CHANGES;
	m.has_job = kind == FOR_CLOSES;
	m.job = a;
	m.has_number = true;
	m.number = s->number;
	if (conn_send(c, MOSIX__MSG_TYPE__MSG_MFS_BARRIER, &m.base, -1) < 0) {
		free(s);
		return false;
	}
	DL_APPEND(d->barriers, s);
	timer_start(d->loop, &s->timer, barrier_on_timeout, s, WAIT_SECONDS, 0.0);
	return true;
}

bool mfs_barrier(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b)
{
	return barrier_begin(d, FOR_CHANGES, fn, a, b);
}

bool mfs_barrier_polling(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b)
{
	return barrier_begin(d, FOR_POLLED_CHANGES, fn, a, b);
}

bool mfs_barrier_for_closes(struct mosixd *d, mfs_barrier_fn *fn, uint64_t a, uint64_t b)
{
	return barrier_begin(d, FOR_CLOSES, fn, a, b);
}

void mfs_barrier_on_reply(struct mosixd *d, const Mosix__MfsBarrier *m)
{
	struct pending_barrier *s;

	DL_SEARCH_SCALAR(d->barriers, s, number, m->number);
	if (s)
		barrier_complete(s);
}

void mfs_barrier_complete_all(struct mosixd *d)
{
	sealed_trees_take_survey(d, NULL);
	while (d->barriers)
		barrier_complete(d->barriers);
}

void mfs_barrier_free_all(struct mosixd *d)
{
	while (d->barriers)
		barrier_free(d->barriers);
}
