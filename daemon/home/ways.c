/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the moves of each job in the packed form of its journal record; see ways.h. */
#include "daemon/home/ways.h"

#include <errno.h>
#include <sys/param.h>
#include <utlist.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/pack.h"
#include "policy/balance/balance.h"

#define MOVE_BYTES ((size_t)42)
#define WAY_BYTES_MAX (64 * MOVE_BYTES)
#define ENDED_MAX 2000
#define ROWS_MAX 1000u

static const struct {
	const char *reason, *text;
} causes[WAY_CAUSES] = {
	[WAY_UNKNOWN] = {"unknown", "The move began before mosixd restarted"},
	[WAY_REQUEST] = {"request", "A user has asked for the move"},
	[WAY_BRING] = {"bring", "A user has brought the job home"},
	[WAY_PULL] = {"pull", "The job needs something at its home"},
	[WAY_SPLIT] = {"spread", "The busy process leaves a job with --spread"},
	[WAY_PARK] = {"park", "The job is parked on disk"},
	[WAY_RESUME] = {"resume", "The parked job goes on"},
	[WAY_RECOVER] = {"recover", "The lost job goes on from its checkpoint"},
};

static struct way {
	uint64_t job;
	uint32_t uid;
	char name[NAME_MAX + 1];
	struct packer moves; /* the oldest first */
	bool has_ended;
	struct way *prev, *next; /* in @ended, the oldest first */
	UT_hash_handle hh;
} *ways, *ended;
static unsigned int ended_count;

static struct way *find_way(uint64_t job)
{
	struct way *w;

	HASH_FIND(hh, ways, &job, sizeof(job), w);
	return w;
}

static void way_free(struct way *w)
{
	if (w->has_ended) {
		DL_DELETE(ended, w);
		ended_count--;
	}
	HASH_DEL(ways, w);
	free(w->moves.data);
	free(w);
}

void ways_free(void)
{
	while (ways)
		way_free(ways);
}

static struct way *get_way(const struct job *j)
{
	struct way *w = find_way(j->id);

	if (w && !w->has_ended)
		return w;
	if (w)
		way_free(w); /* of an earlier try */
	w = calloc(1, sizeof(*w));
	if (!w)
		return NULL;
	w->job = j->id;
	w->uid = j->spec->uid;
	snprintf(w->name, sizeof(w->name), "%s", j->spec->name ? j->spec->name : "");
	HASH_ADD(hh, ways, job, sizeof(w->job), w);
	return w;
}

void ways_add(const struct job *j, struct way_move move)
{
	uint8_t bytes[MOVE_BYTES];
	struct packer p = packer_on(bytes, sizeof(bytes));
	struct way *w = get_way(j);

	if (!w)
		return;
	pack_u64(&p, (uint64_t)clock_read_nsec(CLOCK_REALTIME) / 1000000);
	pack_u8(&p, (uint8_t)move.cause);
	pack_u8(&p, (uint8_t)MIN(move.balance_reason, UINT8_MAX));
	pack_u32(&p, move.from);
	pack_u32(&p, move.to);
	pack_u64(&p, move.downtime_usec);
	pack_u64(&p, move.total_usec);
	pack_u64(&p, move.bytes);
	if (w->moves.len == WAY_BYTES_MAX) {
		w->moves.len -= MOVE_BYTES;
		memmove(w->moves.data, w->moves.data + MOVE_BYTES, w->moves.len);
	}
	pack_raw(&w->moves, bytes, sizeof(bytes));
}

void ways_describe_job(const struct job *j, Mosix__JobRecord *record)
{
	const struct way *w = find_way(j->id);

	if (!w || w->has_ended)
		return;
	record->has_way = true;
	record->way = (ProtobufCBinaryData){w->moves.len, w->moves.data};
}

void ways_job_loaded(struct job *j, const Mosix__JobRecord *record)
{
	const size_t len = record->way.len;
	struct way *w;

	if (!len || len > WAY_BYTES_MAX || len % MOVE_BYTES)
		return;
	w = get_way(j);
	if (w && !w->moves.len)
		pack_raw(&w->moves, record->way.data, len);
}

void ways_job_dropped(const struct job *j)
{
	struct way *w = find_way(j->id);

	if (!w || w->has_ended)
		return;
	w->has_ended = true;
	DL_APPEND(ended, w);
	if (++ended_count > ENDED_MAX)
		way_free(ended);
}

/* ------------------------------------------------------------------ reports */

struct found_move {
	struct way *way;
	const uint8_t *packed; /* begins with its time */
};

/* Collects the newest @max moves in an array of twice that size. */
struct search {
	struct found_move *found;
	size_t count, max;
	uint64_t after_ms;
};

static int compare_newest_first(const void *a, const void *b)
{
	const uint64_t x = le_get64(((const struct found_move *)a)->packed);
	const uint64_t y = le_get64(((const struct found_move *)b)->packed);

	return (x < y) - (x > y);
}

static void keep_newest(struct search *s)
{
	qsort(s->found, s->count, sizeof(*s->found), compare_newest_first);
	if (s->count < s->max)
		return;
	s->count = s->max;
	s->after_ms = le_get64(s->found[s->max - 1].packed);
}

static void search_way(struct search *s, struct way *w)
{
	for (size_t end = w->moves.len; end; end -= MOVE_BYTES) {
		const uint8_t *packed = w->moves.data + end - MOVE_BYTES;

		if (le_get64(packed) <= s->after_ms)
			return;
		s->found[s->count++] = (struct found_move){w, packed};
		if (s->count == 2 * s->max)
			keep_newest(s);
	}
}

static void fill_row(Mosix__MoveRow *row, const struct found_move *found)
{
	struct unpacker u = {.data = found->packed, .len = MOVE_BYTES};
	uint8_t cause, reason;

	mosix__move_row__init(row);
	row->has_job = row->has_uid = row->has_at_ms = row->has_from = row->has_to = true;
	row->has_downtime_usec = row->has_total_usec = row->has_bytes = true;
	row->job = found->way->job;
	row->uid = found->way->uid;
	row->name = found->way->name;
	row->at_ms = unpack_u64(&u);
	cause = unpack_u8(&u);
	reason = unpack_u8(&u);
	row->from = unpack_u32(&u);
	row->to = unpack_u32(&u);
	row->downtime_usec = unpack_u64(&u);
	row->total_usec = unpack_u64(&u);
	row->bytes = unpack_u64(&u);
	if (cause == WAY_BALANCE) {
		row->reason = (char *)balance_reason_name(reason);
		row->text = (char *)balance_reason_sentence(reason);
	} else if (cause < WAY_CAUSES) {
		row->reason = (char *)causes[cause].reason;
		row->text = (char *)causes[cause].text;
	}
}

void ways_report(struct mosixd *d, const struct requester *who, const Mosix__Request *q)
{
	const size_t max = q->value ? MIN(q->value, ROWS_MAX) : ROWS_MAX;
	_cleanup_free_ struct found_move *found = calloc(2 * max, sizeof(*found));
	_cleanup_free_ Mosix__MoveRow *rows = calloc(max, sizeof(*rows));
	_cleanup_free_ Mosix__MoveRow **list = calloc(max, sizeof(Mosix__MoveRow *));
	struct search s = {.found = found, .max = max, .after_ms = q->after_ms};
	const bool all = q->all && who->uid == 0;
	Mosix__Reply m = MOSIX__REPLY__INIT;

	if (!found || !rows || !list) {
		request_fail(d, who, ENOMEM, "Out of memory");
		return;
	}
	for (struct way *w = ways; w; w = w->hh.next)
		if ((all || w->uid == who->uid) && (!q->job || w->job == q->job))
			search_way(&s, w);
	keep_newest(&s);
	for (size_t i = 0; i < s.count; i++) {
		fill_row(&rows[i], &found[i]);
		list[i] = &rows[i];
	}
	m.n_moves = s.count;
	m.moves = list;
	request_answer(d, who, &m);
}
