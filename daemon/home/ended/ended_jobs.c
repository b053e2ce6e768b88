/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the records of ended detached jobs and answers requests about them (ended_jobs.h). */
#include "daemon/home/ended/ended_jobs.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/ledger.h"
#include "daemon/cluster/requester.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/ended/end_waiters.h"
#include "daemon/home/ended/exit_statuses.h"
#include "daemon/home/ended/notices.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs.h"
#include "daemon/home/jobs_priv.h"
#include "daemon/home/saved/save_notice.h"

#define RECORDS_PER_USER TEST_NUMBER("ended/records", 1000)
#define SWEEP_MS 60000
#define STATUS_ROWS 8192 /* the numbers that one answer covers */

struct ended_job {
	Mosix__JobRecord *record;
	Mosix__QueueOptions *queue; /* from the record, or NULL */
	struct owner *owner;
	struct ended_job *prev, *next; /* of its owner, the oldest first */
	UT_hash_handle hh;
};

/* A user has one for successes and one for failures, so that no success displaces a failure. */
struct owner {
	uint64_t key;
	unsigned int count;
	struct ended_job *jobs;
	UT_hash_handle hh;
};

struct ended_jobs {
	struct ended_job *records;
	struct owner *owners;
	int64_t sweep_ms; /* when to look for expired records again */
	struct exit_statuses *statuses;
	struct ledger *ledger; /* of the statuses */
};

/* ------------------------------------------------------------------ exit statuses */

static const struct exit_status *find_status(const struct mosixd *d, uint64_t job)
{
	return exit_statuses_find(d->jobs->ended->statuses, job, (uint64_t)time(NULL));
}

static void write_status(struct ended_jobs *t, const struct exit_status *s)
{
	uint8_t buf[EXIT_STATUS_PACKED_BYTES];
	struct packer p = packer_on(buf, sizeof(buf));

	exit_status_pack(&p, s);
	ledger_add(t->ledger, &p);
}

static void describe_statuses(void *arg)
{
	struct ended_jobs *t = arg;
	const struct exit_status *s;

	for (size_t i = 0; (s = exit_statuses_at(t->statuses, i)); i++)
		write_status(t, s);
}

static bool take_status(void *arg, struct unpacker *entry)
{
	return exit_statuses_unpack(((struct ended_jobs *)arg)->statuses, entry);
}

static int add_status(struct ended_jobs *t, const Mosix__JobRecord *m)
{
	const struct exit_status *known = exit_statuses_find(t->statuses, m->job, 0);
	const struct exit_status s = {.job = m->job,
				      .uid = m->uid,
				      .ended = (uint32_t)m->ended,
				      .node = (uint16_t)m->node,
				      .status = (uint16_t)m->status,
				      .lost = m->lost,
				      .timed_out = m->timed_out};

	if (known && known->ended == s.ended)
		return 0;
	write_status(t, &s);
	return exit_statuses_add(t->statuses, &s);
}

int ended_jobs_outcome(struct mosixd *d, uint64_t job, uint32_t uid)
{
	const struct exit_status *s = find_status(d, job);

	if (!s || (uid && uid != s->uid))
		return -ESRCH;
	return !s->lost && !s->timed_out && !s->status;
}

/* ------------------------------------------------------------------ whole records */

static void ended_job_free(struct ended_jobs *t, struct ended_job *x)
{
	HASH_DEL(t->records, x);
	DL_DELETE(x->owner->jobs, x);
	if (!--x->owner->count) {
		HASH_DEL(t->owners, x->owner);
		free(x->owner);
	}
	msg_free(x->record);
	msg_free(x->queue);
	free(x);
}

static void ended_job_remove(struct mosixd *d, struct ended_job *x)
{
	job_store_remove(d, x->record->job);
	ended_job_free(d->jobs->ended, x);
}

static uint64_t owner_key(const Mosix__JobRecord *m)
{
	return (uint64_t)m->uid << 1 | (m->status || m->lost);
}

static struct owner *find_owner(const struct ended_jobs *t, uint64_t key)
{
	struct owner *o;

	HASH_FIND(hh, t->owners, &key, sizeof(key), o);
	return o;
}

static struct owner *get_owner(struct ended_jobs *t, uint64_t key)
{
	struct owner *o = find_owner(t, key);

	if (o)
		return o;
	o = calloc(1, sizeof(*o));
	if (!o)
		return NULL;
	o->key = key;
	HASH_ADD(hh, t->owners, key, sizeof(key), o);
	return o;
}

/* Drops the oldest records of an owner that is at the limit, and expired records. */
static void make_room(struct mosixd *d, uint64_t key)
{
	const uint64_t now = (uint64_t)time(NULL);
	struct ended_jobs *t = d->jobs->ended;
	struct ended_job *x, *next;
	const struct owner *o;

	while ((o = find_owner(t, key)) && o->count >= RECORDS_PER_USER)
		ended_job_remove(d, o->jobs);
	if (clock_ms() < t->sweep_ms)
		return;
	t->sweep_ms = clock_ms() + SWEEP_MS;
	HASH_ITER (hh, t->records, x, next)
		if (x->record->ended + EXIT_STATUS_SECONDS < now)
			ended_job_remove(d, x);
}

static struct ended_job *ended_job_find(const struct mosixd *d, uint64_t job)
{
	struct ended_job *x;

	HASH_FIND(hh, d->jobs->ended->records, &job, sizeof(job), x);
	return x;
}

static int compare_end_times(const struct ended_job *a, const struct ended_job *b)
{
	if (a->record->ended != b->record->ended)
		return a->record->ended < b->record->ended ? -1 : 1;
	return a->record->job < b->record->job ? -1 : 1;
}

void ended_jobs_take(struct mosixd *d, const Mosix__JobRecord *record)
{
	_cleanup_(msg_freep) Mosix__JobRecord *copy = msg_copy(&record->base);
	struct ended_job *x = calloc(1, sizeof(*x));
	struct ended_jobs *t = d->jobs->ended;
	struct owner *o = NULL;

	if (add_status(t, record) == 0 && x && copy)
		o = get_owner(t, owner_key(record));
	if (!o) {
		log_err("Job %s: out of memory, its exit status is lost", jobid_str(record->job).s);
		free(x);
		return;
	}
	x->record = steal_ptr(copy);
	if (record->has_queue)
		x->queue = msg_unpack(&mosix__queue_options__descriptor, record->queue.data,
				      record->queue.len);
	x->owner = o;
	o->count++;
	HASH_ADD_KEYPTR(hh, t->records, &x->record->job, sizeof(record->job), x);
	/* Records from disk come in any order. */
	if (o->jobs && record->ended < o->jobs->prev->record->ended)
		DL_INSERT_INORDER(o->jobs, x, compare_end_times);
	else
		DL_APPEND(o->jobs, x);
}

const Mosix__JobRecord *ended_jobs_record(const struct mosixd *d, uint64_t job)
{
	const struct ended_job *x = ended_job_find(d, job);

	return x ? x->record : NULL;
}

const Mosix__QueueOptions *ended_jobs_options(const struct mosixd *d, uint64_t job)
{
	const struct ended_job *x = ended_job_find(d, job);

	return x ? x->queue : NULL;
}

bool ended_jobs_has(const struct mosixd *d, uint64_t job)
{
	return ended_job_find(d, job) || find_status(d, job);
}

static void fill_end_record(Mosix__JobRecord *m, const struct job *j)
{
	mosix__job_record__init(m);
	m->has_job = m->has_state = m->has_node = m->has_status = m->has_lost = true;
	m->has_started = m->has_start_node = m->has_moves = m->has_cpu_usec = true;
	m->has_uid = m->has_ended = true;
	m->job = j->id;
	m->state = MOSIX__JOB_STATE__JOB_ENDED;
	m->node = j->copy.node;
	m->command = (char *)j->command;
	m->status = j->end.status;
	m->lost = j->end.lost;
	m->has_timed_out = m->timed_out = j->queued.timed_out;
	m->text = (char *)j->end.reason;
	m->n_notices = notices_of(j->id, &m->notices);
	m->started = j->start_time;
	m->start_node = j->start_node;
	m->moves = j->move.count;
	m->cpu_usec = j->usage.earlier_cpu_usec + j->usage.cpu_usec;
	m->has_max_rss = j->end.max_rss != 0;
	m->max_rss = j->end.max_rss;
	m->uid = j->spec->uid;
	m->name = j->spec->name;
	m->ended = (uint64_t)time(NULL);
}

bool ended_jobs_add(const struct job *j)
{
	_cleanup_free_ char *output = save_notice_path(j->spec);
	_cleanup_free_ uint8_t *queue = NULL;
	Mosix__JobRecord m;

	if (ended_job_find(j->d, j->id))
		return false;
	fill_end_record(&m, j);
	make_room(j->d, owner_key(&m));
	m.output = output;
	m.has_queue = j->spec->queue && msg_pack(&j->spec->queue->base, &queue, &m.queue.len) == 0;
	m.queue.data = queue;
	ended_jobs_take(j->d, &m);
	return job_store_write(j->d, j->id, &m.base) == 0;
}

void ended_jobs_keep_status(const struct job *j)
{
	Mosix__JobRecord m;

	fill_end_record(&m, j);
	(void)add_status(j->d->jobs->ended, &m);
}

bool ended_jobs_add_notice(struct mosixd *d, uint64_t job, const char *text)
{
	const struct ended_job *x = ended_job_find(d, job);
	struct job *j = jobs_find(d, job);

	if (x && notices_append(&x->record->notices, &x->record->n_notices, text) &&
	    job_store_write(d, job, &x->record->base) == 0 && j)
		j->record.pending_writes++;
	return x;
}

/* ------------------------------------------------------------------ replies */

static void fill_row(Mosix__JobRow *row, const Mosix__JobRecord *m)
{
	mosix__job_row__init(row);
	row->has_job = row->has_pid = row->has_uid = row->has_home = row->has_node = true;
	row->has_cpu_usec = row->has_moves = row->has_started = row->has_start_node = true;
	row->has_status = row->has_ended = row->has_lost = true;
	row->job = m->job;
	row->uid = m->uid;
	row->home = jobid_home(m->job);
	row->node = m->node;
	row->state = (char *)(m->lost ? "lost" : "ended");
	row->cpu_usec = m->cpu_usec;
	row->has_max_rss = m->has_max_rss;
	row->max_rss = m->max_rss;
	row->moves = m->moves;
	row->name = m->name;
	row->command = m->command;
	row->started = m->started;
	row->start_node = m->start_node;
	row->status = m->status;
	row->ended = m->ended;
	row->lost = m->lost;
	row->has_timed_out = row->timed_out = m->timed_out;
	row->problem = m->text;
	row->notices = m->notices;
	row->n_notices = m->n_notices;
}

void ended_jobs_report(struct mosixd *d, const struct requester *who, bool all, uint64_t from)
{
	_cleanup_free_ Mosix__JobRow **list = NULL;
	_cleanup_free_ Mosix__JobRow *rows = NULL;
	Mosix__Reply m = MOSIX__REPLY__INIT;
	struct ended_jobs *t = d->jobs->ended;
	size_t max = HASH_COUNT(t->records);

	HASH_SORT(t->records, compare_end_times);
	rows = calloc(max + 1, sizeof(*rows));
	list = calloc(max + 1, sizeof(*list));
	if (!rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (const struct ended_job *x = t->records; x; x = x->hh.next) {
		if (!all && x->record->uid != who->uid)
			continue;
		fill_row(&rows[m.n_jobs], x->record);
		rows[m.n_jobs].queue = x->queue;
		list[m.n_jobs] = &rows[m.n_jobs];
		m.n_jobs++;
	}
	m.jobs = list;
	m.has_hides_jobs = m.hides_jobs = m.n_jobs < max;
	request_answer_jobs(d, who, &m, from);
}

bool ended_jobs_explain(struct mosixd *d, const struct requester *who, uint64_t job)
{
	const struct ended_job *x = ended_job_find(d, job);
	char *reason = (char *)"It has ended.";
	Mosix__Reply m = MOSIX__REPLY__INIT;
	Mosix__JobRow row, *list = &row;

	if (!x || (who->uid && who->uid != x->record->uid))
		return false;
	fill_row(&row, x->record);
	row.queue = x->queue;
	m.n_jobs = m.n_reasons = 1;
	m.jobs = &list;
	m.reasons = &reason;
	request_answer(d, who, &m);
	return true;
}

/* ------------------------------------------------------------------ waiting */

static void reply_ended(struct mosixd *d, const struct requester *who,
			const Mosix__JobRecord *record)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	Mosix__JobRow row, *list = &row;

	fill_row(&row, record);
	m.n_jobs = 1;
	m.jobs = &list;
	request_answer(d, who, &m);
}

/* An attached job leaves only a status, and so does a detached one whose record was displaced. */
static Mosix__JobRecord record_of_status(const struct exit_status *s)
{
	const char *why = "see the messages of its mosix-run or the log of mosixd; home keeps the "
			  "reason only for recent detached jobs";

	return (Mosix__JobRecord){.job = s->job,
				  .uid = s->uid,
				  .node = s->node,
				  .status = s->status,
				  .ended = s->ended,
				  .lost = s->lost,
				  .timed_out = s->timed_out,
				  .text = s->lost ? (char *)why : NULL};
}

void ended_jobs_report_statuses(struct mosixd *d, const struct requester *who, uint64_t from,
				uint64_t until)
{
	_cleanup_free_ Mosix__JobRow **list = calloc(STATUS_ROWS, sizeof(*list));
	_cleanup_free_ Mosix__JobRow *rows = calloc(STATUS_ROWS, sizeof(*rows));
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (uint64_t job = from; job <= until && job - from < STATUS_ROWS; job++) {
		const struct exit_status *s = find_status(d, job);
		Mosix__JobRecord record;

		if (!s || (who->uid && who->uid != s->uid))
			continue;
		record = record_of_status(s);
		list[m.n_jobs] = &rows[m.n_jobs];
		fill_row(list[m.n_jobs++], &record);
	}
	m.jobs = list;
	m.has_jobs_from = until >= from && until - from >= STATUS_ROWS;
	m.jobs_from = from + STATUS_ROWS;
	request_answer(d, who, &m);
}

void ended_jobs_add_status(struct mosixd *d, uint64_t job, uint32_t uid, uint32_t status)
{
	const Mosix__JobRecord record = {
		.job = job, .uid = uid, .status = status, .ended = (uint64_t)time(NULL)};
	Mosix__Reply m = MOSIX__REPLY__INIT;
	Mosix__JobRow row, *list = &row;

	(void)add_status(d->jobs->ended, &record);
	fill_row(&row, &record);
	m.n_jobs = 1;
	m.jobs = &list;
	job_waiters_answer(d, job, &m);
}

uint32_t ended_jobs_status(struct mosixd *d, uint64_t job)
{
	const struct exit_status *s = find_status(d, job);
	const struct job *j = jobs_find(d, job);

	if (j && !j->end.lost)
		return j->end.status;
	return !j && s && !s->lost ? s->status : EXIT_FAILED << 8;
}

void job_wait(struct mosixd *d, const struct requester *who, uint64_t job)
{
	const struct ended_job *x = ended_job_find(d, job);
	const struct job *j = jobs_find(d, job);
	const struct exit_status *s = j ? NULL : find_status(d, job);
	int64_t owner = -1;
	Mosix__JobRecord m;

	if (x || j)
		owner = x ? x->record->uid : j->spec->uid;
	else if (s)
		owner = s->uid;
	else
		PUBLISH(d, find_waiting, d, job, &owner);
	if (owner < 0 || (who->uid && who->uid != owner)) {
		request_fail(d, who, ESRCH, "There is no job %s. Exit statuses are kept for a week",
			     jobid_str(job).s);
		return;
	}
	if (x) {
		reply_ended(d, who, x->record);
	} else if (s) {
		m = record_of_status(s);
		reply_ended(d, who, &m);
	} else if (j && job_has_result(j) && !j->end.returns) {
		/* Its deputy is still busy with the output. */
		fill_end_record(&m, j);
		reply_ended(d, who, &m);
	} else {
		job_waiters_add(d, who, job);
	}
}

void job_waiters_notify(const struct job *j)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;
	Mosix__JobRow row, *list = &row;
	Mosix__JobRecord record;

	fill_end_record(&record, j);
	fill_row(&row, &record);
	m.n_jobs = 1;
	m.jobs = &list;
	job_waiters_answer(j->d, j->id, &m);
}

/* ------------------------------------------------------------------ start and stop */

int ended_jobs_new(struct mosixd *d, struct err *e)
{
	struct ended_jobs *t = calloc(1, sizeof(*t));
	const struct ledger_owner owner = {CONF_STATE "/statuses",
					   CONF_RUN "/statuses",
					   take_status,
					   describe_statuses,
					   t,
					   NULL};

	d->jobs->ended = t;
	if (t)
		t->statuses = exit_statuses_new();
	if (t && t->statuses)
		t->ledger = ledger_new(d->loop, &owner);
	return t && t->ledger ? 0 : err_sys(e, -ENOMEM, "Cannot read %s", owner.path);
}

void ended_jobs_free(struct mosixd *d)
{
	struct ended_jobs *t = steal_ptr(d->jobs->ended);

	job_waiters_free();
	notices_free();
	if (!t)
		return;
	ledger_free(t->ledger);
	exit_statuses_free(t->statuses);
	while (t->records)
		ended_job_free(t, t->records);
	free(t);
}
