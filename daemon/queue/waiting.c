/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the waiting jobs, within the limits of each user and of the home; see waiting.h. */
#include "daemon/queue/waiting.h"

#include <errno.h>

#include "common/array.h"
#include "common/cleanup.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "common/net/message.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/ledger.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/need.h"
#include "daemon/home/jobs.h"
#include "daemon/home/start/spec.h"
#include "daemon/queue/samples.h"

#define HOME_JOBS_MAX 1000000u
#define HOME_BYTES_MAX (1024u << 20)
#define USER_JOBS_MAX TEST_NUMBER("queue/user-jobs", 200000)
#define USER_BYTES_MAX (256u << 20)
#define DEPENDENCY_BYTES 48 /* in memory, for each job of --after */
#define NODE_BYTES 8        /* and for each node of --on */

struct queue_user {
	uint32_t uid;
	unsigned int jobs;
	size_t job_bytes;
	size_t counted_bytes; /* its part of total_bytes */
	struct samples samples;
	UT_hash_handle hh;
};

static struct ledger *ledger;
static struct waiting_job *table;
static struct queue_user *users;
static size_t total_bytes;
static uint64_t *successes; /* those in the ledger, while it is read */
static size_t success_count, success_max;

static struct queue_user *find_user(uint32_t uid)
{
	struct queue_user *u;

	HASH_FIND(hh, users, &uid, sizeof(uid), u);
	return u;
}

static struct queue_user *get_user(uint32_t uid)
{
	struct queue_user *u = find_user(uid);

	if (u)
		return u;
	u = calloc(1, sizeof(*u));
	if (u) {
		u->uid = uid;
		HASH_ADD(hh, users, uid, sizeof(u->uid), u);
	}
	return u;
}

static void recount(struct queue_user *u)
{
	total_bytes -= u->counted_bytes;
	u->counted_bytes = u->job_bytes + u->samples.bytes;
	total_bytes += u->counted_bytes;
}

struct waiting_job *waiting_find(uint64_t job)
{
	struct waiting_job *w;

	HASH_FIND(hh, table, &job, sizeof(job), w);
	return w;
}

struct waiting_job *waiting_first(void)
{
	return table;
}

unsigned int waiting_count(void)
{
	return HASH_COUNT(table);
}

unsigned int waiting_count_user(uint32_t uid)
{
	const struct queue_user *u = find_user(uid);

	return u ? u->jobs : 0;
}

/* Takes @record. */
static void insert(struct queue_user *u, struct waiting_job *w, Mosix__WaitingJob *record)
{
	w->record = record;
	w->bytes = (uint32_t)(mosix__waiting_job__get_packed_size(record) +
			      record->n_after * DEPENDENCY_BYTES + record->n_allowed * NODE_BYTES);
	HASH_ADD_KEYPTR(hh, table, &record->job, sizeof(record->job), w);
	u->jobs++;
	u->job_bytes += w->bytes;
	recount(u);
}

static void drop(struct waiting_job *w)
{
	struct queue_user *u = find_user(w->record->uid);

	HASH_DEL(table, w);
	u->jobs--;
	u->job_bytes -= w->bytes;
	recount(u);
	msg_free(w->record);
	free(w->problem);
	free(w);
}

/* ------------------------------------------------------------------ the disk */

static void append(const Mosix__QueueRecord *m)
{
	_cleanup_free_ uint8_t *data = NULL;
	size_t len = 0;
	const int r = msg_pack(&m->base, &data, &len);

	ledger_add(ledger, &(struct packer){.data = data, .len = len, .failed = r < 0});
}

static void append_sample(Mosix__SampleRequest *sample)
{
	Mosix__QueueRecord m = MOSIX__QUEUE_RECORD__INIT;

	m.sample = sample;
	append(&m);
}

static void append_job(Mosix__WaitingJob *job)
{
	Mosix__QueueRecord m = MOSIX__QUEUE_RECORD__INIT;

	m.job = job;
	append(&m);
}

static void append_all(void *arg)
{
	for (const struct queue_user *u = users; u; u = u->hh.next)
		samples_visit(&u->samples, append_sample);
	for (const struct waiting_job *w = table; w; w = w->hh.next)
		append_job(w->record);
}

void waiting_save(const struct waiting_job *w)
{
	Mosix__WaitingJob changed = *w->record;

	changed.has_difference = false;
	append_job(&changed);
}

void waiting_save_success(uint64_t job)
{
	Mosix__QueueRecord m = MOSIX__QUEUE_RECORD__INIT;

	m.has_succeeded = true;
	m.succeeded = job;
	append(&m);
}

uint64_t waiting_hurry(void)
{
	return ledger_hurry(ledger);
}

void waiting_remove(struct waiting_job *w)
{
	Mosix__QueueRecord m = MOSIX__QUEUE_RECORD__INIT;

	m.has_removed = true;
	m.removed = w->record->job;
	samples_release(&find_user(w->record->uid)->samples, w->record->sample);
	drop(w);
	append(&m);
}

int waiting_disk_error(void)
{
	return ledger_error(ledger);
}

/* A daemon that went on without a job would drop it from the file. */
static void *or_abort(void *allocated)
{
	if (!allocated) {
		log_err("Out of memory while reading " QUEUE_FILE);
		abort();
	}
	return allocated;
}

static void take_record(const struct mosixd *d, Mosix__QueueRecord *m)
{
	struct waiting_job *earlier = waiting_find(m->job ? m->job->job : m->removed);
	struct queue_user *u;

	if (earlier && m->job && !m->job->has_difference) {
		m->job->has_difference = true;
		m->job->difference.len = earlier->record->difference.len;
		m->job->difference.data = steal_ptr(earlier->record->difference.data);
	}
	if (earlier)
		drop(earlier);
	if (m->succeeded && ARRAY_APPEND(successes, success_max, success_count, m->succeeded) < 0)
		or_abort(NULL);
	if (m->sample) {
		u = or_abort(get_user(m->sample->uid));
		samples_take(&u->samples, steal_ptr(m->sample));
	}
	if (m->job && jobid_home(m->job->job) != d->config.self) {
		log_err("The waiting job %s is dropped, because this node has another number now",
			jobid_str(m->job->job).s);
	} else if (m->job) {
		u = or_abort(get_user(m->job->uid));
		insert(u, or_abort(calloc(1, sizeof(struct waiting_job))), steal_ptr(m->job));
	}
}

static bool take_entry(void *arg, struct unpacker *entry)
{
	_cleanup_(msg_freep) Mosix__QueueRecord *m =
		msg_unpack(&mosix__queue_record__descriptor, entry->data, entry->len);

	if (m)
		take_record(arg, m);
	return m;
}

static int compare_numbers(const struct waiting_job *a, const struct waiting_job *b)
{
	return jobid_compare(&a->record->job, &b->record->job);
}

static void apply_successes(void)
{
	if (!successes)
		return;
	qsort(successes, success_count, sizeof(*successes), jobid_compare);
	for (const struct waiting_job *w = table; w; w = w->hh.next) {
		Mosix__WaitingJob *m = w->record;

		for (size_t i = m->n_after; i-- > 0;)
			if (bsearch(&m->after[i], successes, success_count, sizeof(*successes),
				    jobid_compare))
				m->after[i] = m->after[--m->n_after];
	}
	free(steal_ptr(successes));
}

int waiting_open(struct mosixd *d, void (*written)(void *d, uint64_t serial, int error))
{
	ledger = ledger_new(d->loop, &(struct ledger_owner){QUEUE_FILE, CONF_RUN "/queue",
							    take_entry, append_all, d, written});
	if (!ledger)
		return -ENOMEM;
	apply_successes();
	HASH_SORT(table, compare_numbers);
	for (const struct waiting_job *w = table; w; w = w->hh.next)
		samples_hold(&find_user(w->record->uid)->samples, w->record->sample);
	for (struct queue_user *u = users; u; u = u->hh.next) {
		samples_sweep(&u->samples);
		recount(u);
	}
	return 0;
}

void waiting_close(void)
{
	ledger_free(steal_ptr(ledger));
}

/* ------------------------------------------------------------------ records and requests */

int waiting_check_limits(uint32_t uid, struct err *e)
{
	const struct queue_user *u = find_user(uid);

	if (u && (u->jobs >= USER_JOBS_MAX || u->counted_bytes >= USER_BYTES_MAX))
		return err_set(e, -EAGAIN,
			       "you have reached the limit of %u waiting jobs, or of %u MiB for "
			       "their commands and environments; try again when some have run",
			       USER_JOBS_MAX, USER_BYTES_MAX >> 20);
	if (waiting_count() >= HOME_JOBS_MAX || total_bytes >= HOME_BYTES_MAX)
		return err_set(
			e, -EAGAIN,
			"this node has reached its limit of %u waiting jobs, or of %u MiB for "
			"their commands and environments; try again later, or on another node",
			HOME_JOBS_MAX, HOME_BYTES_MAX >> 20);
	return 0;
}

static Mosix__WaitingJob *make_record(const Mosix__JobSpec *s, uint32_t node)
{
	const struct need need = need_of_spec(s);
	Mosix__WaitingJob m = MOSIX__WAITING_JOB__INIT;
	char command[256];

	spec_command(s, command, sizeof(command));
	m.has_job = m.has_uid = m.has_cpus = m.has_memory_mib = m.has_time_limit = true;
	m.has_priority = m.has_rank = m.has_job_class = m.has_retries = m.has_tries = true;
	m.has_submitted_ms = m.has_gen = m.has_held = m.has_cwd = true;
	m.job = s->job;
	m.uid = s->uid;
	m.cpus = need.cpus;
	m.memory_mib = need.memory_mib;
	m.time_limit = need.limit_s;
	m.priority = need.priority;
	m.rank = need.rank;
	m.job_class = need.job_class;
	m.retries = s->queue->retries;
	m.submitted_ms = (uint64_t)clock_read_nsec(CLOCK_REALTIME) / 1000000;
	m.name = s->name;
	m.command = command;
	m.cwd = s->cwd;
	m.n_after = s->queue->n_after;
	m.after = s->queue->after;
	m.has_any_cpu = m.any_cpu = job_spec_cpu_need(s) == CPU_NEED_NOTHING;
	m.n_allowed = node ? 1 : s->n_allowed;
	m.allowed = node ? &node : s->allowed;
	return msg_copy(&m.base);
}

struct waiting_job *waiting_add(const Mosix__JobStart *m, uint32_t node,
				const struct process *deputy, struct err *e)
{
	_cleanup_(msg_freep) Mosix__WaitingJob *record = make_record(m->spec, node);
	_cleanup_free_ struct waiting_job *w = calloc(1, sizeof(*w));
	struct queue_user *u = get_user(m->spec->uid);
	Mosix__SampleRequest *sample;

	if (!u || !w || !record || samples_shrink(&u->samples, m, record, &sample) < 0) {
		err_sys(e, -ENOMEM, "cannot queue the job");
		return NULL;
	}
	if (sample)
		append_sample(sample);
	if (!m->spec->detach) {
		record->has_deputy_pid = record->has_deputy_start = true;
		record->deputy_pid = deputy->pid;
		record->deputy_start = deputy->start;
	}
	append_job(record);
	insert(u, w, steal_ptr(record));
	return steal_ptr(w);
}

Mosix__QueueOptions waiting_options(const struct waiting_job *w)
{
	Mosix__QueueOptions m = MOSIX__QUEUE_OPTIONS__INIT;

	m.has_cpus = m.has_priority = m.has_rank = m.has_retries = true;
	m.has_tries = m.has_submitted_ms = true;
	m.cpus = w->record->cpus;
	m.priority = w->record->priority;
	m.rank = w->record->rank;
	m.retries = w->record->retries;
	m.tries = w->record->tries;
	m.submitted_ms = w->record->submitted_ms;
	m.has_priority_by_root = m.priority_by_root = w->record->priority_by_root;
	m.n_after = w->record->n_after;
	m.after = w->record->after;
	return m;
}

struct need waiting_need(const struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;

	return (struct need){.uid = m->uid,
			     .cpus = m->cpus,
			     .memory_mib = m->memory_mib,
			     .limit_s = m->time_limit,
			     .priority = m->priority,
			     .rank = m->rank,
			     .job_class = m->job_class};
}

Mosix__JobStart *waiting_request(const struct waiting_job *w)
{
	_cleanup_(msg_freep) Mosix__JobStart *m =
		samples_expand(&find_user(w->record->uid)->samples, w->record);
	const Mosix__QueueOptions options = waiting_options(w);

	if (!m || !m->spec)
		return NULL;
	msg_free(m->spec->queue);
	m->spec->queue = msg_copy(&options.base);
	return m->spec->queue ? steal_ptr(m) : NULL;
}
