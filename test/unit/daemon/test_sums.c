/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how use is summed and folded (daemon/accounts/sums.h). */
#include "daemon/accounts/sums.h"
#include "test/unit/harness.h"

#define NEW_YEAR 499656u /* 2027-01-01 00:00, a Friday */
#define EVER .last_hour = UINT32_MAX

static void add(struct sums *t, uint32_t uid, uint32_t node, uint32_t hour)
{
	assert_int_equal(sums_add(t, &(struct sum){uid, node, SPAN_HOUR, hour, 1, uid, 2.0, 3}), 0);
}

/* Returns "PERIOD=JOBS " for each row, after a "~" if the answer overshoots. */
static const char *ask(const struct sums *t, struct sums_query q)
{
	static char text[4096];
	struct sums_answer a;
	int len;

	assert_int_equal(sums_query(t, &q, &a), 0);
	len = sprintf(text, "%s", a.overshoots ? "~" : "");
	for (const struct sum *s = a.rows; s < a.rows + a.count; s++) {
		assert_int_equal((uint64_t)s->memory_byte_seconds, 2 * s->jobs);
		assert_int_equal(s->gpu_usec, 3 * s->jobs);
		assert_true(q.uid < 0 || q.uid == SUM_OTHER_USERS ||
			    s->cpu_usec == s->jobs * (uint64_t)q.uid);
		len += sprintf(text + len, "%s=%d ", sum_period(s).s, (int)s->jobs);
	}
	free(a.rows);
	return text;
}

#define EXPECT(want, ...) assert_string_equal(ask(t, (struct sums_query){__VA_ARGS__}), want)

static void test_periods(void **state)
{
	struct sums *t = sums_new(100);

	EXPECT("", .uid = -1, EVER);
	add(t, 7, 1, NEW_YEAR - 1);
	add(t, 7, 2, NEW_YEAR);
	add(t, 7, 2, NEW_YEAR + 71);
	add(t, 8, 2, NEW_YEAR + 72);
	EXPECT("2026-12-31=1 2027-01-01=1 2027-01-03=1 ", .uid = 7, EVER, .span = SPAN_DAY);
	EXPECT("2026-W53=3 2027-W01=1 ", .uid = -1, EVER, .span = SPAN_WEEK);
	EXPECT("2026-12=1 2027-01=3 ", .uid = -1, EVER, .span = SPAN_MONTH);
	EXPECT("=3 =1 ", .uid = -1, EVER, .span = SPAN_EVER, .by_user = true);
	EXPECT("=1 =3 ", .uid = -1, EVER, .span = SPAN_EVER, .by_node = true);
	EXPECT("2027-01-01 00:00=1 ", .uid = 7, .first_hour = NEW_YEAR, .last_hour = NEW_YEAR + 70);
	sums_free(t);
}

static void test_a_flood_folds_only_its_user(void **state)
{
	struct sums *t = sums_new(400);
	size_t count;

	add(t, 8, 3, NEW_YEAR);
	for (uint32_t i = 0; i < 365 * 24 * 2; i++)
		add(t, 7, 1 + i % 2, NEW_YEAR + i / 2);
	sums_rows(t, &count);
	assert_in_range(count, 100, 400);
	EXPECT("2027-01-01 00:00=1 ", .uid = 8, EVER);
	EXPECT("=8760 =8760 ", .uid = 7, EVER, .span = SPAN_EVER, .by_node = true);
	EXPECT("2027-12-31 23:00=2 ", .uid = 7, .first_hour = NEW_YEAR + 8759, EVER);
	EXPECT("2027-02=1344 ", .uid = 7, .first_hour = NEW_YEAR + 744,
	       .last_hour = NEW_YEAR + 1415);
	EXPECT("~2027-01=1488 ", .uid = 7, .last_hour = NEW_YEAR + 23, .span = SPAN_WEEK);
	sums_free(t);
}

static void test_too_many_users_and_nodes(void **state)
{
	struct sums *t = sums_new(16);
	size_t count;

	for (uint32_t i = 1; i <= 500; i++) {
		add(t, 100000, i, NEW_YEAR);
		add(t, i, 1, NEW_YEAR);
	}
	sums_rows(t, &count);
	assert_in_range(count, 2, 16);
	EXPECT("=1000 ", .uid = -1, EVER, .span = SPAN_EVER);
	EXPECT("=500 ", .uid = 100000, EVER, .span = SPAN_EVER);
	sums_free(t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_periods),
		cmocka_unit_test(test_a_flood_folds_only_its_user),
		cmocka_unit_test(test_too_many_users_and_nodes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
