/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Appends sums to an array, and sorts, merges and folds it when necessary; see sums.h. */
#include "daemon/accounts/sums.h"

#include <sys/param.h>
#include <time.h>

#define COMPARE(a, b) (((a) > (b)) - ((a) < (b)))
#define HOUR_MAX 70000000u /* before the year 10000 */
#define BYTE_SECONDS_MAX 1e40

struct sums {
	struct sum *rows;
	size_t count, capacity, max;
	size_t merged_count; /* after the last merge */
};

/* ------------------------------------------------------------------ the calendar */

static struct tm date_of(uint32_t hour)
{
	struct tm tm = {0};

	gmtime_r(&(time_t){(time_t)hour * 3600}, &tm);
	return tm;
}

static uint32_t first_hour(enum span span, uint32_t hour)
{
	switch (span) {
	case SPAN_HOUR:
		return hour;
	case SPAN_DAY:
		return hour - hour % 24;
	case SPAN_WEEK: /* 1970 began on a Thursday */
		return hour - MIN(hour, (hour + 3 * 24) % (7 * 24));
	case SPAN_MONTH:
		return hour - hour % 24 - 24 * (uint32_t)(date_of(hour).tm_mday - 1);
	case SPAN_EVER:
	default:
		return 0;
	}
}

static uint32_t last_hour(const struct sum *s)
{
	if (s->span == SPAN_MONTH)
		return first_hour(SPAN_MONTH, s->hour + 31 * 24) - 1;
	return s->span == SPAN_DAY ? s->hour + 23 : s->hour;
}

static void widen(struct sum *s, enum span span)
{
	if (s->span >= (span == SPAN_WEEK ? SPAN_MONTH : span))
		return;
	s->hour = span == SPAN_EVER ? last_hour(s) : first_hour(span, s->hour);
	s->span = span;
}

struct period_text sum_period(const struct sum *s)
{
	const struct tm tm = date_of(s->hour);
	struct period_text text = {""};

	if (s->span == SPAN_HOUR)
		strftime(text.s, sizeof(text.s), "%F %H:00", &tm);
	else if (s->span == SPAN_DAY)
		strftime(text.s, sizeof(text.s), "%F", &tm);
	else if (s->span == SPAN_WEEK)
		strftime(text.s, sizeof(text.s), "%G-W%V", &tm);
	else if (s->span == SPAN_MONTH)
		strftime(text.s, sizeof(text.s), "%Y-%m", &tm);
	return text;
}

/* ------------------------------------------------------------------ merging and folding */

static int compare_keys(const void *left, const void *right)
{
	const struct sum *a = left, *b = right;

	if (a->uid != b->uid)
		return COMPARE(a->uid, b->uid);
	if (a->span != b->span)
		return COMPARE(a->span, b->span);
	if (a->span != SPAN_EVER && a->hour != b->hour)
		return COMPARE(a->hour, b->hour);
	return COMPARE(a->node, b->node);
}

static int compare_cpu(const void *a, const void *b)
{
	return COMPARE(((const struct sum *)b)->cpu_usec, ((const struct sum *)a)->cpu_usec);
}

/* Sorts the rows and adds up those with the same key. Returns how many are left. */
static size_t merge(struct sum *rows, size_t count)
{
	struct sum *last = rows;

	if (!count)
		return 0;
	qsort(rows, count, sizeof(*rows), compare_keys);
	for (const struct sum *s = rows + 1; s < rows + count; s++) {
		if (compare_keys(last, s) != 0) {
			*++last = *s;
			continue;
		}
		last->hour = MAX(last->hour, s->hour);
		last->jobs += s->jobs;
		last->cpu_usec += s->cpu_usec;
		last->gpu_usec += s->gpu_usec;
		last->memory_byte_seconds += s->memory_byte_seconds;
	}
	return (size_t)(last - rows) + 1;
}

/* Folds the older half of one user's most numerous span. Returns how many rows are left. */
static size_t fold_once(struct sum *rows, size_t count)
{
	size_t counts[SPAN_EVER + 1] = {0};
	enum span most = SPAN_HOUR;
	struct sum *first = rows;

	for (size_t i = 0; i < count; i++)
		if (++counts[rows[i].span] > counts[most])
			most = rows[i].span;
	while (first->span != most)
		first++;
	for (size_t i = 0; i <= counts[most] / 2; i++) {
		if (most == SPAN_EVER)
			first[i].node = 0;
		else
			widen(&first[i], most + 1);
	}
	return merge(rows, count);
}

static void limit_each_user(struct sums *t, size_t limit)
{
	size_t kept = 0;

	for (size_t first = 0, end = 0; first < t->count; first = end) {
		size_t count;

		while (end < t->count && t->rows[end].uid == t->rows[first].uid)
			end++;
		for (count = end - first; count > limit;)
			count = fold_once(t->rows + first, count);
		memmove(t->rows + kept, t->rows + first, count * sizeof(*t->rows));
		kept += count;
	}
	t->count = kept;
}

static void fold(struct sums *t, size_t goal)
{
	for (size_t limit = goal; limit && t->count > goal; limit = limit * 3 / 4)
		limit_each_user(t, limit);
	if (t->count <= goal)
		return;
	qsort(t->rows, t->count, sizeof(*t->rows), compare_cpu);
	for (struct sum *s = t->rows + goal - 1; s < t->rows + t->count; s++) {
		s->uid = SUM_OTHER_USERS;
		s->node = 0;
		widen(s, SPAN_EVER);
	}
	t->count = merge(t->rows, t->count);
}

static void tidy(struct sums *t)
{
	if (t->count == t->merged_count)
		return;
	t->count = merge(t->rows, t->count);
	fold(t, t->max * 3 / 4);
	t->merged_count = t->count;
}

/* ------------------------------------------------------------------ the table */

struct sums *sums_new(size_t rows_max)
{
	struct sums *t = calloc(1, sizeof(*t));

	if (t)
		t->max = rows_max;
	return t;
}

void sums_free(struct sums *t)
{
	if (t)
		free(t->rows);
	free(t);
}

int sums_add(struct sums *t, const struct sum *s)
{
	if (t->count == t->max)
		tidy(t);
	return ARRAY_APPEND(t->rows, t->capacity, t->count, *s);
}

const struct sum *sums_rows(struct sums *t, size_t *ret_count)
{
	tidy(t);
	*ret_count = t->count;
	return t->rows;
}

int sums_query(const struct sums *t, const struct sums_query *q, struct sums_answer *ret)
{
	struct sums_answer a = {.rows = calloc(t->count + 1, sizeof(*a.rows))};

	if (!a.rows)
		return -ENOMEM;
	for (size_t i = 0; i < t->count; i++) {
		struct sum s = t->rows[i];
		const uint32_t first = first_hour(s.span, s.hour), last = last_hour(&s);

		if ((q->uid >= 0 && s.uid != q->uid) || last < q->first_hour ||
		    first > q->last_hour)
			continue;
		a.overshoots |= first < q->first_hour || last > q->last_hour;
		s.uid = q->by_user ? s.uid : 0;
		s.node = q->by_node ? s.node : 0;
		widen(&s, q->span);
		a.rows[a.count++] = s;
	}
	a.count = merge(a.rows, a.count);
	*ret = a;
	return 0;
}

void sum_pack(struct packer *p, const struct sum *s)
{
	uint64_t bits;

	memcpy(&bits, &s->memory_byte_seconds, sizeof(bits));
	pack_u32(p, s->uid);
	pack_u32(p, s->node);
	pack_u8(p, (uint8_t)s->span);
	pack_u32(p, s->hour);
	pack_u64(p, s->jobs);
	pack_u64(p, s->cpu_usec);
	pack_u64(p, bits);
}

bool sum_unpack(struct unpacker *u, struct sum *ret)
{
	uint64_t bits;

	if (!u->len)
		return false;
	ret->gpu_usec = 0;
	ret->uid = unpack_u32(u);
	ret->node = unpack_u32(u);
	ret->span = unpack_u8(u);
	ret->hour = unpack_u32(u);
	ret->jobs = unpack_u64(u);
	ret->cpu_usec = unpack_u64(u);
	bits = unpack_u64(u);
	memcpy(&ret->memory_byte_seconds, &bits, sizeof(bits));
	u->failed |=
		ret->span > SPAN_EVER || ret->hour > HOUR_MAX ||
		!(ret->memory_byte_seconds >= 0 && ret->memory_byte_seconds < BYTE_SECONDS_MAX);
	return !u->failed;
}
