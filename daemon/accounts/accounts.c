/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Keeps the ledger of sums and due commands; see accounts.h.
 *
 * A job's end reaches the journal first and the ledger second, and the job leaves the journal last.
 * So a new daemon counts each ended job in the journal, unless the ledger names that try already.
 */
#include "daemon/accounts/accounts.h"

#include <sys/param.h>
#include <time.h>

#include "common/cleanup.h"
#include "common/config/settings.h"
#include "common/fail_point.h"
#include "common/job_id.h"
#include "common/log.h"
#include "daemon/accounts/command_spec.h"
#include "daemon/accounts/end_commands.h"
#include "daemon/accounts/meters.h"
#include "daemon/base/mosixd.h"
#include "daemon/base/storage/ledger.h"
#include "daemon/home/ended/end.h"
#include "daemon/home/jobs.h"

#define SUMS_MAX 65536
#define ANSWER_ROWS_MAX 16000u /* these fit into a message between nodes */

/* An entry is a series of items, each with its kind in the first byte. */
enum item {
	ITEM_SUM = 1,     /* see sum_pack() */
	ITEM_COUNTED = 2, /* job, meter_try(), and whether that was the last */
	ITEM_DUE = 3,     /* a blob from command_spec_pack() */
	ITEM_BEGUN = 4,   /* the job whose command is due no longer */
	ITEM_GPUS = 5,    /* a sum whose cpu_usec stands for gpu_usec */
};

static struct sums *sums;
static struct ledger *ledger;

static uint32_t local_hour(uint64_t seconds)
{
	const time_t when = (time_t)MIN(seconds, UINT32_MAX);
	struct tm tm = {0};

	localtime_r(&when, &tm);
	return (uint32_t)(MAX(when + tm.tm_gmtoff, 0) / 3600);
}

/* ------------------------------------------------------------------ the ledger */

static void write_entry(struct packer *entry)
{
	ledger_add(ledger, entry);
	free(entry->data);
	*entry = (struct packer){0};
}

static void put_sum(struct packer *entry, const struct sum *s)
{
	pack_u8(entry, ITEM_SUM);
	sum_pack(entry, s);
	if (!s->gpu_usec)
		return;
	pack_u8(entry, ITEM_GPUS);
	sum_pack(entry, &(struct sum){s->uid, s->node, s->span, s->hour, .cpu_usec = s->gpu_usec});
}

static void put_counted(struct packer *entry, const struct job *j)
{
	pack_u8(entry, ITEM_COUNTED);
	pack_u64(entry, j->id);
	pack_u64(entry, meter_try(j));
	pack_u8(entry, meter_state(j) == METER_JOB_COUNTED);
}

static void put_due(struct packer *entry, ProtobufCBinaryData spec)
{
	pack_u8(entry, ITEM_DUE);
	pack_blob(entry, spec.data, spec.len);
}

static void write_due(ProtobufCBinaryData spec)
{
	struct packer entry = {0};

	put_due(&entry, spec);
	write_entry(&entry);
}

static void write_begun(uint64_t ended_job)
{
	struct packer entry = {0};

	(void)FAIL_POINT("on-end/begun");
	pack_u8(&entry, ITEM_BEGUN);
	pack_u64(&entry, ended_job);
	write_entry(&entry);
	ledger_hurry(ledger);
}

static void describe_accounts(void *d)
{
	struct packer entry = {0};
	size_t count;
	const struct sum *rows = sums_rows(sums, &count);

	for (size_t i = 0; i < count; i++) {
		put_sum(&entry, &rows[i]);
		write_entry(&entry);
	}
	for (const struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (meter_state(j) == METER_RUNS)
			continue;
		put_counted(&entry, j);
		write_entry(&entry);
	}
	end_commands_each_due(write_due);
}

static bool take_item(struct mosixd *d, struct unpacker *u)
{
	ProtobufCBinaryData spec;
	const struct job *j;
	struct sum s;
	enum meter_state state;
	uint64_t try;

	switch (unpack_u8(u)) {
	case ITEM_SUM:
		return sum_unpack(u, &s) && sums_add(sums, &s) == 0;
	case ITEM_GPUS:
		return sum_unpack(u, &s) &&
		       sums_add(sums, &(struct sum){s.uid, s.node, s.span, s.hour,
						    .gpu_usec = s.cpu_usec}) == 0;
	case ITEM_COUNTED:
		j = jobs_find(d, unpack_u64(u));
		try = unpack_u64(u);
		state = unpack_bool(u) ? METER_JOB_COUNTED : METER_TRY_COUNTED;
		if (j && try == meter_try(j))
			meter_close(j, state, &(size_t){0});
		return !u->failed;
	case ITEM_DUE:
		spec.data = (uint8_t *)unpack_blob(u, u->len, &spec.len);
		return spec.len && end_commands_add(d, spec) == 0;
	case ITEM_BEGUN:
		end_commands_remove(unpack_u64(u));
		return !u->failed;
	default:
		return false;
	}
}

static bool take_entry(void *d, struct unpacker *entry)
{
	while (entry->len)
		if (!take_item(d, entry))
			return false;
	return true;
}

/* ------------------------------------------------------------------ the end of a job */

static enum meter_state state_after(const struct job *j)
{
	return j->end.returns ? METER_TRY_COUNTED : METER_JOB_COUNTED;
}

static void add_use(struct packer *entry, const struct job *j)
{
	const bool counts = !j->end.returns && !j->spec->parent && !j->spec->ended_job;
	struct counters *c = &j->d->counters;
	size_t count;
	const struct sum *nodes = meter_close(j, state_after(j), &count);

	c->ended[job_result(j)] += counts;
	for (size_t i = 0; i < count; i++) {
		struct sum s = nodes[i];

		s.hour = local_hour((uint64_t)time(NULL));
		s.jobs = counts && s.node == j->copy.node;
		if (!s.jobs && !s.cpu_usec && !s.gpu_usec && s.memory_byte_seconds <= 0)
			continue;
		c->ended_cpu_usec += s.cpu_usec;
		c->ended_gpu_usec += s.gpu_usec;
		c->ended_byte_seconds += s.memory_byte_seconds;
		if (sums_add(sums, &s) < 0)
			log_err("Job %s: out of memory, its use is lost", jobid_str(j->id).s);
		put_sum(entry, &s);
	}
}

static void add_command(struct packer *entry, const struct job *j)
{
	ProtobufCBinaryData spec = {0};
	int r = command_spec_pack(j, &spec);

	if (r == 0)
		r = end_commands_add(j->d, spec);
	if (r == 0) {
		put_due(entry, spec);
		ledger_hurry(ledger);
	} else {
		log_err("The --on-end command of job %s will not run: %s", jobid_str(j->id).s,
			r == -ENOBUFS ? "too many commands are waiting" : strerror(-r));
		j->d->counters.end_commands[false]++;
	}
	free(spec.data);
}

void accounts_job_ended(struct job *j)
{
	struct packer entry = {0};

	if (!ledger) /* the daemon is stopping, and leaves the job to the next one */
		return;
	if (end_commands_job_ended(j))
		write_begun(j->spec->ended_job);
	if (meter_state(j) >= state_after(j))
		return;
	(void)FAIL_POINT("accounts/ended");
	add_use(&entry, j);
	put_counted(&entry, j);
	/* A process that has left its root has a copy of the root's spec. */
	if (j->spec->on_end && *j->spec->on_end && !j->end.returns && !j->spec->automatic)
		add_command(&entry, j);
	write_entry(&entry);
	(void)FAIL_POINT("accounts/counted");
}

void accounts_drop_commands(uint32_t uid)
{
	uint64_t ended_job;

	while ((ended_job = end_commands_first_waiting(uid))) {
		end_commands_remove(ended_job);
		write_begun(ended_job);
	}
}

void accounts_job_recorded(struct job *j)
{
	if (end_commands_job_recorded(j))
		write_begun(j->spec->ended_job);
}

/* ------------------------------------------------------------------ mosixctl usage */

struct wire_row {
	Mosix__UsageRow m;
	struct period_text period;
};

static Mosix__UsageRow *fill_row(struct wire_row *row, const struct sum *s)
{
	Mosix__UsageRow *m = &row->m;

	row->period = sum_period(s);
	mosix__usage_row__init(m);
	m->has_uid = m->has_node = m->has_jobs = m->has_cpu_usec = true;
	m->has_memory_byte_seconds = true;
	m->uid = s->uid;
	m->node = s->node;
	m->period = row->period.s;
	m->jobs = s->jobs;
	m->cpu_usec = s->cpu_usec;
	m->has_gpu_usec = s->gpu_usec != 0;
	m->gpu_usec = s->gpu_usec;
	m->memory_byte_seconds = s->memory_byte_seconds;
	return m;
}

static int send_answer(struct mosixd *d, const struct requester *who, const struct sums_answer *a)
{
	_cleanup_free_ Mosix__UsageRow **list = calloc(a->count + 1, sizeof(*list));
	_cleanup_free_ struct wire_row *rows = calloc(a->count + 1, sizeof(*rows));
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!list || !rows)
		return -ENOMEM;
	for (size_t i = 0; i < a->count; i++)
		list[i] = fill_row(&rows[i], &a->rows[i]);
	m.usage = list;
	m.n_usage = a->count;
	m.has_overshoots = m.overshoots = a->overshoots;
	request_answer(d, who, &m);
	return 0;
}

void accounts_report(struct mosixd *d, const struct requester *who, const Mosix__UsageQuery *query)
{
	static const enum span spans[] = {
		[MOSIX__PERIOD__PERIOD_ALL] = SPAN_EVER,
		[MOSIX__PERIOD__PERIOD_HOUR] = SPAN_HOUR,
		[MOSIX__PERIOD__PERIOD_DAY] = SPAN_DAY,
		[MOSIX__PERIOD__PERIOD_WEEK] = SPAN_WEEK,
		[MOSIX__PERIOD__PERIOD_MONTH] = SPAN_MONTH,
	};
	struct sums_answer a = {0};
	struct sums_query q;
	int r;

	if (!query || (size_t)query->period >= ARRAY_SIZE(spans)) {
		request_fail(d, who, EINVAL, "this request is not valid");
		return;
	}
	q = (struct sums_query){.uid = who->uid ? (int64_t)who->uid : -1,
				.first_hour = query->since ? local_hour(query->since) : 0,
				.last_hour =
					query->until ? local_hour(query->until - 1) : UINT32_MAX,
				.by_user = query->by_user,
				.by_node = query->by_node,
				.span = spans[query->period]};
	r = sums_query(sums, &q, &a);
	if (a.count > ANSWER_ROWS_MAX)
		request_fail(d, who, EMSGSIZE,
			     "the answer has more than %u rows; ask for less with --by or --since",
			     ANSWER_ROWS_MAX);
	else if (r < 0 || send_answer(d, who, &a) < 0)
		request_fail(d, who, ENOMEM, "out of memory");
	free(a.rows);
}

/* ------------------------------------------------------------------ start and stop */

int accounts_new(struct mosixd *d, struct err *e)
{
	const struct ledger_owner owner = {CONF_STATE "/accounts",
					   CONF_RUN "/accounts",
					   take_entry,
					   describe_accounts,
					   d,
					   NULL};

	tzset(); /* reads a file */
	sums = sums_new(SUMS_MAX);
	ledger = sums ? ledger_new(d->loop, &owner) : NULL;
	if (!ledger)
		return err_sys(e, -ENOMEM, "Cannot read %s", owner.path);
	for (struct job *j = jobs_first(d); j; j = j->hh.next) {
		if (end_commands_adopt(j))
			write_begun(j->spec->ended_job);
		if (job_has_result(j))
			accounts_job_ended(j);
	}
	return 0;
}

void accounts_free(struct mosixd *d)
{
	ledger_free(ledger);
	ledger = NULL;
	end_commands_free(d);
	sums_free(steal_ptr(sums));
}
