/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the reading of dates and times (cli/base/moment.h). */
#include "cli/base/moment.h"
#include "common/array.h"
#include "test/unit/harness.h"

static const char *parse(const char *text, enum moment_kind kind)
{
	const time_t when = moment_parse(text, 1798795800, kind);
	static char buf[32];
	struct tm tm;

	strftime(buf, sizeof(buf), "%F %R", localtime_r(&when, &tm));
	return when < 0 ? "none" : buf;
}

static void test_times(void **state)
{
	/* The text, its start, and its end if that differs. */
	static const char *const cases[][3] = {
		{"now", "2027-01-01 10:30"},
		{"today", "2027-01-01 00:00", "2027-01-02 00:00"},
		{"yesterday", "2026-12-31 00:00", "2027-01-01 00:00"},
		{"2026-12", "2026-12-01 00:00", "2027-01-01 00:00"},
		{"2026-10-25", "2026-10-25 00:00", "2026-10-26 00:00"},
		{"2026-07-01 18:00", "2026-07-01 18:00"},
		{"2026-07-01T18:00:05", "2026-07-01 18:00"},
		{"8:15", "2027-01-01 08:15"},
		{"12h", "2026-12-31 22:30"},
		{"1w1d 2h ago", "2026-12-24 08:30"},
		{"3 days ago", "2026-12-29 10:30"},
		{"2 weeks", "2026-12-18 10:30"},
		{"now-2days", "2026-12-30 10:30"},
		{"NOW+90", "2027-01-01 10:31"},
		{"now-2months", "none"},
		{"", "none"},
		{"7", "none"},
		{"-7d", "none"},
		{"2026-02-30", "none"},
		{"12-01", "none"},
		{"99999d", "none"},
		{"soon", "none"},
	};

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	tzset();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_string_equal(parse(cases[i][0], MOMENT_START), cases[i][1]);
		assert_string_equal(parse(cases[i][0], MOMENT_SLURM), cases[i][1]);
		assert_string_equal(parse(cases[i][0], MOMENT_END), cases[i][cases[i][2] ? 2 : 1]);
	}
	assert_string_equal(parse("12/01/26", MOMENT_SLURM), "2026-12-01 00:00");
	assert_string_equal(parse("02/30", MOMENT_SLURM), "none");
	assert_string_equal(parse("12/01/26", MOMENT_START), "none");
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_times)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
