/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the waiting jobs, within the limits of each user and of the home; see waiting.h. */
#include "daemon/queue/waiting.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <sys/param.h>
#include <utlist.h>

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
#include "policy/queue/task_ranges.h"

#define HOME_JOBS_MAX 1000000u
#define HOME_BYTES_MAX (1024u << 20)
#define USER_JOBS_MAX TEST_NUMBER("queue/user-jobs", 200000)
#define USER_BYTES_MAX (256u << 20)
#define DEPENDENCY_BYTES 48 /* in memory, for each job of --after */
#define NODE_BYTES 8        /* and for each node of --on */
#define MS_PER_TASK 10      /* a user then needs more than a year to use up the job numbers */
#define TASKS_BURST 5000000

struct queue_user {
	uint32_t uid;
	unsigned int jobs, tasks; /* the second are among the first */
	size_t job_bytes;
	size_t counted_bytes; /* its part of total_bytes */
	struct samples samples;
	int64_t tasks_until_ms; /* see waiting_charge_tasks() */
	UT_hash_handle hh;
};

static struct ledger *ledger;
static struct waiting_job *table;
static struct task_array *arrays;
static void *arrays_by_number; /* the same, as a tsearch() tree */
static struct queue_user *users;
static unsigned int total_tasks;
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
	return HASH_COUNT(table) - total_tasks;
}

unsigned int waiting_count_user(uint32_t uid)
{
	const struct queue_user *u = find_user(uid);

	return u ? u->jobs - u->tasks : 0;
}

struct task_array *waiting_first_array(void)
{
	return arrays;
}

/* Two arrays are equal if they share a job number. */
static int compare_arrays(const void *first, const void *second)
{
	const struct task_array *a = first, *b = second;

	return (a->number > b->number + b->count) - (b->number > a->number + a->count);
}

bool waiting_is_skipped(const struct task_array *a, uint32_t position)
{
	return a->skipped && isset(a->skipped, position);
}

struct waiting_job *waiting_array_before(uint64_t job)
{
	struct task_array *const *found = (struct task_array *const *)tfind(
		&(struct task_array){.number = job}, &arrays_by_number, compare_arrays);
	const Mosix__WaitingJob *m = found ? (*found)->job->record : NULL;

	if (!m || job <= m->job + m->next_task ||
	    waiting_is_skipped(*found, (uint32_t)(job - m->job - 1)))
		return NULL;
	return (*found)->job;
}

static struct task_ranges ranges_of(const Mosix__WaitingJob *m)
{
	return (struct task_ranges){m->task_ranges, m->n_task_ranges};
}

/* Allocates a job for @record, with its task_array behind it if it needs one. */
static struct waiting_job *waiting_job_new(const Mosix__WaitingJob *record)
{
	return calloc(1, sizeof(struct waiting_job) +
				 (record && record->n_task_ranges ? sizeof(struct task_array) : 0));
}

static void add_array(struct waiting_job *w)
{
	struct task_array *a = w->array = (struct task_array *)(w + 1);

	a->job = w;
	a->number = w->record->job;
	a->count = task_ranges_count(ranges_of(w->record));
	mosix__task_array__init(&a->wire);
	a->wire.has_limit = a->wire.has_ended = a->wire.has_failed = true;
	a->wire.ranges = w->record->task_ranges;
	a->wire.n_ranges = w->record->n_task_ranges;
	a->wire.limit = w->record->task_limit;
	DL_APPEND(arrays, a);
	if (!tsearch(a, &arrays_by_number, compare_arrays))
		abort(); /* as the table does without memory */
}

/* Takes @record. */
static void insert(struct queue_user *u, struct waiting_job *w, Mosix__WaitingJob *record)
{
	w->record = record;
	if (record->n_task_ranges)
		add_array(w);
	w->bytes = (uint32_t)(mosix__waiting_job__get_packed_size(record) +
			      record->n_after * DEPENDENCY_BYTES + record->n_allowed * NODE_BYTES);
	HASH_ADD_KEYPTR(hh, table, &record->job, sizeof(record->job), w);
	u->jobs++;
	u->tasks += record->array_job != 0;
	total_tasks += record->array_job != 0;
	u->job_bytes += w->bytes;
	recount(u);
}

/* Takes @bits, with one for each task, as the skipped ones of the array @w. */
static void set_skipped(struct waiting_job *w, uint8_t *bits)
{
	struct queue_user *u = find_user(w->record->uid);
	const uint32_t bytes = bits ? howmany(w->array->count, CHAR_BIT) : 0;

	w->array->skipped = bits;
	w->bytes += bytes;
	u->job_bytes += bytes;
	recount(u);
}

/* Returns false if memory runs out. */
static bool mark_skipped(struct waiting_job *w, uint32_t position)
{
	struct task_array *a = w->array;

	if (!a->skipped)
		set_skipped(w, calloc(howmany(a->count, CHAR_BIT), 1));
	if (a->skipped && position < a->count)
		a->skipped[position / CHAR_BIT] |= (uint8_t)(1u << position % CHAR_BIT);
	return a->skipped;
}

static void drop(struct waiting_job *w)
{
	struct queue_user *u = find_user(w->record->uid);

	HASH_DEL(table, w);
	u->jobs--;
	u->tasks -= w->record->array_job != 0;
	total_tasks -= w->record->array_job != 0;
	u->job_bytes -= w->bytes;
	recount(u);
	if (w->array) {
		DL_DELETE(arrays, w->array);
		(void)tdelete(w->array, &arrays_by_number, compare_arrays);
		free(w->array->open);
		free(w->array->skipped);
	}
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

/* The skipped tasks of all entries of an array add up, so an entry names only new ones. */
static void append_change(const struct waiting_job *w, uint32_t *skipped, size_t count)
{
	Mosix__WaitingJob changed = *w->record;

	changed.has_difference = false;
	changed.skipped_tasks = skipped;
	changed.n_skipped_tasks = count;
	append_job(&changed);
}

static void append_all(void *arg)
{
	static uint32_t skipped[TASKS_MAX];

	for (const struct queue_user *u = users; u; u = u->hh.next)
		samples_visit(&u->samples, append_sample);
	for (const struct waiting_job *w = table; w; w = w->hh.next)
		append_job(w->record);
	for (const struct task_array *a = arrays; a; a = a->next) {
		size_t count = 0;

		for (uint32_t i = a->job->record->next_task; a->skipped && i < a->count; i++)
			if (waiting_is_skipped(a, i) && count < TASKS_MAX)
				skipped[count++] = i;
		if (count)
			append_change(a->job, skipped, count);
	}
}

void waiting_save(const struct waiting_job *w)
{
	append_change(w, NULL, 0);
}

int waiting_skip_task(struct waiting_job *w, uint32_t position, struct err *e)
{
	if (!w->array->skipped && find_user(w->record->uid)->counted_bytes >= 2 * USER_BYTES_MAX)
		return err_set(e, -EAGAIN,
			       "your waiting jobs take too much memory; kill the whole array");
	if (!mark_skipped(w, position))
		return err_sys(e, -ENOMEM, "cannot kill the task");
	append_change(w, &position, 1);
	return 0;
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

/* Moves the skipped tasks from the record of the array @w into its bits. */
static void take_skipped(struct waiting_job *w)
{
	Mosix__WaitingJob *m = w->record;

	while (m->n_skipped_tasks)
		if (!mark_skipped(w, m->skipped_tasks[--m->n_skipped_tasks]))
			or_abort(NULL);
	free(steal_ptr(m->skipped_tasks));
}

static void take_record(const struct mosixd *d, Mosix__QueueRecord *m)
{
	struct waiting_job *earlier = waiting_find(m->job ? m->job->job : m->removed), *w;
	const uint32_t count = earlier && earlier->array ? earlier->array->count : 0;
	_cleanup_free_ uint8_t *skipped = count ? steal_ptr(earlier->array->skipped) : NULL;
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
		w = or_abort(waiting_job_new(m->job));
		insert(u, w, steal_ptr(m->job));
		if (w->array && w->array->count == count)
			set_skipped(w, steal_ptr(skipped));
		if (w->array)
			take_skipped(w);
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
	ledger_free(ledger); /* may call append_all() */
	ledger = NULL;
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
	if (HASH_COUNT(table) >= HOME_JOBS_MAX || total_bytes >= HOME_BYTES_MAX)
		return err_set(
			e, -EAGAIN,
			"this node has reached its limit of %u waiting jobs, or of %u MiB for "
			"their commands and environments; try again later, or on another node",
			HOME_JOBS_MAX, HOME_BYTES_MAX >> 20);
	return 0;
}

int waiting_charge_tasks(uint32_t uid, uint32_t count, struct err *e)
{
	struct queue_user *u = get_user(uid);
	const int64_t now = clock_ms();
	const int64_t until =
		u ? MAX(u->tasks_until_ms, now) + (int64_t)count * MS_PER_TASK : INT64_MAX;

	if (!u || until - now > (int64_t)TASKS_BURST * MS_PER_TASK)
		return err_set(e, -EAGAIN,
			       "you have submitted five million tasks in a short time; you get 100 "
			       "more each second");
	u->tasks_until_ms = until;
	return 0;
}

static void record_options(Mosix__WaitingJob *m, const Mosix__QueueOptions *q)
{
	m->has_gpus = q->gpus != 0;
	m->gpus = q->gpus;
	m->gpu_model = q->gpu_model;
	m->has_nodes = q->nodes > 1;
	m->nodes = q->nodes;
	m->has_may_requeue = m->may_requeue = q->may_requeue;
	m->n_after = q->n_after;
	m->after = q->after;
	m->n_after_any = q->n_after_any;
	m->after_any = q->after_any;
	if (!q->array)
		return;
	m->has_task_limit = m->has_next_task = m->has_failed_tasks = m->has_failed_status = true;
	m->task_limit = q->array->limit;
	m->task_ranges = q->array->ranges;
	m->n_task_ranges = q->array->n_ranges;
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
	record_options(&m, s->queue);
	m.has_any_cpu = m.any_cpu = job_spec_cpu_need(s) == CPU_NEED_NOTHING;
	m.n_allowed = node ? 1 : s->n_allowed;
	m.allowed = node ? &node : s->allowed;
	return msg_copy(&m.base);
}

struct waiting_job *waiting_add(const Mosix__JobStart *m, uint32_t node,
				const struct process *deputy, struct err *e)
{
	_cleanup_(msg_freep) Mosix__WaitingJob *record = make_record(m->spec, node);
	_cleanup_free_ struct waiting_job *w = waiting_job_new(record);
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

struct waiting_job *waiting_add_task(const struct waiting_job *w, uint32_t position)
{
	_cleanup_free_ struct waiting_job *task = waiting_job_new(NULL);
	struct queue_user *u = find_user(w->record->uid);
	Mosix__WaitingJob m = *w->record, *record;

	m.job += 1 + position;
	m.has_array_job = m.has_task_index = true;
	m.array_job = w->record->job;
	m.task_index = task_ranges_index(ranges_of(w->record), position);
	m.n_task_ranges = m.n_after_any = 0;
	record = task ? msg_copy(&m.base) : NULL;
	if (!record)
		return NULL;
	samples_hold(&u->samples, record->sample);
	append_job(record);
	insert(u, task, record);
	return steal_ptr(task);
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
	m.has_gpus = w->record->has_gpus;
	m.gpus = w->record->gpus;
	m.gpu_model = w->record->gpu_model;
	m.has_nodes = w->record->has_nodes;
	m.nodes = w->record->nodes;
	m.has_may_requeue = m.may_requeue = w->record->may_requeue;
	m.has_array_job = m.has_task_index = w->record->has_array_job;
	m.array_job = w->record->array_job;
	m.task_index = w->record->task_index;
	m.array = w->array ? &w->array->wire : NULL;
	return m;
}

struct need waiting_need(const struct waiting_job *w)
{
	const Mosix__WaitingJob *m = w->record;

	return need_from_wire(&(Mosix__Need){.uid = m->uid,
					     .cpus = m->cpus,
					     .memory_mib = m->memory_mib,
					     .limit_s = m->time_limit,
					     .priority = m->priority,
					     .rank = m->rank,
					     .job_class = m->job_class,
					     .gpus = m->gpus,
					     .gpu_model = m->gpu_model});
}

/* Replaces each %a in the name of the output by @word. Returns false if memory runs out. */
static bool name_output(Mosix__JobSpec *s, const char *word)
{
	char *name = NULL;
	size_t len = 0;
	FILE *f = open_memstream(&name, &len);

	for (size_t i = 0; f && i < s->output.len; i++) {
		const bool is_mark = i + 1 < s->output.len && !memcmp(s->output.data + i, "%a", 2);

		if (is_mark)
			fputs(word, f);
		else
			fputc(s->output.data[i], f);
		i += is_mark;
	}
	if (!f || fclose(f) != 0)
		return false;
	free(s->output.data);
	s->output = (ProtobufCBinaryData){len, (uint8_t *)name};
	return true;
}

/* An array and its tasks share one request. Only the array runs its --on-end command. */
static bool fit_to_task(Mosix__JobSpec *s, const struct waiting_job *w)
{
	char index[16];

	if (w->array)
		return name_output(s, "end");
	s->job = w->record->job;
	free(steal_ptr(s->on_end));
	snprintf(index, sizeof(index), "%u", w->record->task_index);
	return name_output(s, index);
}

bool waiting_adapt(const struct waiting_job *w, Mosix__JobSpec *s)
{
	Mosix__QueueOptions options = waiting_options(w);
	const Mosix__WaitingJob *m = w->record;

	options.has_tasks = s->queue && s->queue->has_tasks;
	options.tasks = options.has_tasks ? s->queue->tasks : 0;
	s->has_time_limit = m->time_limit != 0;
	s->time_limit = m->time_limit;
	if (need_of_spec(s).memory_mib != m->memory_mib) {
		s->has_memory_hint = true;
		s->memory_hint = (uint64_t)m->memory_mib << 20;
	}
	if (m->checkpoint_every && s->checkpoint_every)
		s->checkpoint_every = m->checkpoint_every;
	msg_free(s->queue);
	s->queue = msg_copy(&options.base);
	return s->queue;
}

Mosix__JobStart *waiting_request(const struct waiting_job *w)
{
	_cleanup_(msg_freep) Mosix__JobStart *m =
		samples_expand(&find_user(w->record->uid)->samples, w->record);

	if (!m || !m->spec || ((w->array || w->record->array_job) && !fit_to_task(m->spec, w)))
		return NULL;
	return waiting_adapt(w, m->spec) ? steal_ptr(m) : NULL;
}
