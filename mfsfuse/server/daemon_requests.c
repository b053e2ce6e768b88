/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Answers the daemon's barrier requests and sends it statistics. All of this runs in the thread of
 * the daemon link (mfsfuse/wire/daemon_link.h).
 */
#include "mfsfuse/server/daemon_requests.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <utlist.h>

#include "common/clock.h"
#include "common/net/channel.h"
#include "common/net/message.h"
#include "common/scope_lock.h"
#include "mfsfuse/server/delegation/delegations.h"
#include "mfsfuse/server/ops/table.h"
#include "mfsfuse/server/session_end.h"
#include "mfsfuse/server/survey/survey.h"
#include "mfsfuse/wire/status_rows.h"
#include "proto/mosix.pb-c.h"

/* Further barriers get no reply; the daemon gives up on each after two seconds. */
#define WAITING_MAX 16384u
#define ROUND_MS 1000 /* the rest of that time is for the recalls */

struct pending_barrier {
	struct pending_barrier *next;
	struct chan *c; /* gets no reply once it is closed */
	uint64_t number, mark;
	uint64_t round; /* of polling; 0: none, or it has ended */
	int64_t begun_ms;
};

static struct pending_barrier *barriers;
static unsigned int count;
static int wake = -1;

int daemon_barrier_init(void)
{
	wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return wake < 0 ? -errno : wake;
}

static int send_barrier_reply(struct chan *c, uint64_t number)
{
	Mosix__MfsBarrier m = MOSIX__MFS_BARRIER__INIT;
	struct survey_message survey;

	survey_describe(&survey);
	m.survey = &survey.m;
	m.has_number = true;
	m.number = number;
	return msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_BARRIER_ACK, &m.base, -1);
}

int daemon_barrier_begin(struct chan *c, const Mosix__MfsBarrier *m)
{
	const uint64_t number = m->number, round = m->polls ? deleg_round_begin() : 0;
	struct pending_barrier *s;
	uint64_t mark;

	if (m->journal)
		sessions_end_earlier(m->node, m->journal);
	mark = deleg_barrier_begin();
	if (!mark && !round)
		return send_barrier_reply(c, number);
	s = count < WAITING_MAX ? malloc(sizeof(*s)) : NULL;
	if (!s)
		return 0;
	*s = (struct pending_barrier){
		.c = c, .number = number, .mark = mark, .round = round, .begun_ms = clock_ms()};
	LL_PREPEND(barriers, s);
	count++;
	deleg_barrier_notify(wake);
	/* The recalls may have completed before the wake-up was enabled. */
	return daemon_barrier_poll(c);
}

int daemon_barrier_poll(struct chan *c)
{
	struct pending_barrier *s, *next;
	int r = 0;

	LL_FOREACH_SAFE (barriers, s, next) {
		if (s->round && deleg_round_end(s->round, clock_ms() - s->begun_ms >= ROUND_MS)) {
			s->round = 0;
			s->mark = deleg_barrier_begin();
		}
		if (s->round || !deleg_barrier_is_done(s->mark))
			continue;
		LL_DELETE(barriers, s);
		count--;
		if (s->c == c && r == 0)
			r = send_barrier_reply(c, s->number);
		free(s);
	}
	if (!barriers)
		deleg_barrier_notify(-1);
	return r;
}

/* ------------------------------------------------------------------ counters */

static void add_session(struct session *s, void *rows)
{
	Mosix__MfsPeerRow *row = status_add(rows, s->node);
	const struct deleg_counts counts = deleg_count(s);

	if (!row)
		return;
	row->requests = s->requests;
	row->read_bytes = s->read_bytes;
	row->written_bytes = s->written_bytes;
	row->delegating = counts.delegating;
	row->directories = counts.directories;
	row->files = counts.files;
	row->recalls = counts.recalls;
	LOCK_SCOPE(&s->lock);
	row->connected = s->conn != NULL;
	row->open_files = HASH_COUNT(s->files);
}

int daemon_send_statistics(struct chan *c)
{
	static struct status_rows status;
	static uint64_t sent_sum;
	Mosix__MfsServerStats m = MOSIX__MFS_SERVER_STATS__INIT;
	Mosix__MfsRequestCount rows[MFS_OP_END], *list[MFS_OP_END];
	struct survey_message survey;
	uint64_t sum;

	survey_describe(&survey);
	m.survey = &survey.m;
	sum = survey.version;
	for (uint16_t op = 0; op < MFS_OP_END; op++) {
		Mosix__MfsRequestCount *row = &rows[m.n_rows];
		const char *name = op_name(op);
		const uint64_t n = op_count(op);

		if (!name || !n)
			continue;
		mosix__mfs_request_count__init(row);
		row->request = (char *)(uintptr_t)name;
		row->has_count = true;
		row->count = n;
		list[m.n_rows++] = row;
		sum += n;
	}
	status.count = 0;
	sessions_each(add_session, &status);
	m.n_clients = status.count;
	m.clients = status.list;
	if (!status_check_changed(&status) && sum == sent_sum)
		return 0;
	sent_sum = sum;
	m.rows = list;
	return msg_send(c, MOSIX__MSG_TYPE__MSG_MFS_SERVER_STATS, &m.base, -1);
}
