/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Sums what jobs have used, by user, node and hour, in a table of bounded size. A full table loses
 * detail, never use: it folds the older hours of the users with the most rows into days, then
 * months, then all time, and at last gives up their nodes. No I/O and no clock.
 */
#ifndef MOSIX_DAEMON_ACCOUNTS_SUMS_H
#define MOSIX_DAEMON_ACCOUNTS_SUMS_H

#include "common/pack.h"

#define SUM_OTHER_USERS UINT32_MAX /* the least active ones, if there are too many users */

enum span { SPAN_HOUR, SPAN_DAY, SPAN_MONTH, SPAN_EVER, SPAN_WEEK /* only in answers */ };

struct sum {
	uint32_t uid;
	uint32_t node; /* 0: none, or not known */
	enum span span;
	uint32_t
		hour; /* the first of the span, but the last of SPAN_EVER; since 1970, local time */
	uint64_t jobs, cpu_usec;
	double memory_byte_seconds;
	uint64_t gpu_usec; /* for which cards were held; sum_pack() leaves it out */
};

struct sums_query {
	int64_t uid;                    /* -1: all users */
	uint32_t first_hour, last_hour; /* a sum counts wholly if it has one of these */
	bool by_user, by_node;
	enum span span;
};

struct sums_answer {
	struct sum *rows; /* the caller frees them; folded ones have a longer span than was asked */
	size_t count;
	bool overshoots; /* a folded sum has hours that were not asked for */
};

struct sums;

/* @rows_max is at least 4. Returns NULL if out of memory. */
struct sums *sums_new(size_t rows_max);
void sums_free(struct sums *t);
/* These return 0 or -ENOMEM. */
int sums_add(struct sums *t, const struct sum *s);
int sums_query(const struct sums *t, const struct sums_query *q, struct sums_answer *ret);
/* Returns all rows, which are valid until the next call on @t. */
const struct sum *sums_rows(struct sums *t, size_t *ret_count);

struct period_text {
	char s[32];
};

/* Returns "2026-12-31 10:00", "2026-12-31", "2026-W53", "2026-12", or "" for SPAN_EVER. */
struct period_text sum_period(const struct sum *s);
void sum_pack(struct packer *p, const struct sum *s);
/* Returns false at the end of @u, and if the sum is not valid, which fails @u. */
bool sum_unpack(struct unpacker *u, struct sum *ret);

#endif
