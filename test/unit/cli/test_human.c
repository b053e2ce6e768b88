/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the formatting of units, untrusted text and tables (cli/base/human.h, cli/base/table.h). */
#include "cli/base/human.h"
#include "cli/base/table.h"
#include "common/cleanup.h"
#include "test/unit/harness.h"

static void test_bytes(void **state)
{
	assert_string_equal(human_bytes(0).s, "0 B");
	assert_string_equal(human_bytes(1023).s, "1023 B");
	assert_string_equal(human_bytes(1024).s, "1.0 KiB");
	assert_string_equal(human_bytes(1258291).s, "1.2 MiB");
	assert_string_equal(human_bytes(120u << 20).s, "120 MiB");
	/* Rounding must not give "1024.0 KiB". */
	assert_string_equal(human_bytes((1u << 20) - 1).s, "1.0 MiB");
	assert_string_equal(human_bytes(UINT64_MAX).s, "16.0 EiB");
}

static void test_times(void **state)
{
	assert_string_equal(human_usec(0).s, "0 us");
	assert_string_equal(human_usec(999).s, "999 us");
	assert_string_equal(human_usec(23456).s, "23 ms");
	assert_string_equal(human_usec(1250000).s, "1.25 s");
	assert_string_equal(human_usec(59999999).s, "59.99 s");
	assert_string_equal(human_usec(60000000).s, "1 min");
	assert_string_equal(human_usec(125000000).s, "2 min 5 s");
	assert_string_equal(human_usec(11520000000).s, "3 h 12 min");
	assert_string_equal(human_usec(352800000000).s, "4 d 2 h");
}

static void test_numbers(void **state)
{
	assert_string_equal(human_thousandths(17000).s, "17");
	assert_string_equal(human_thousandths(1500).s, "1.5");
	assert_string_equal(human_thousandths(250).s, "0.25");
	assert_string_equal(human_thousandths(15360000).s, "15360");
	assert_string_equal(human_count(0, "job").s, "0 jobs");
	assert_string_equal(human_count(1, "job").s, "1 job");
	assert_string_equal(human_count(UINT32_MAX, "own job").s, "4294967295 own jobs");
}

static void test_fold(void **state)
{
	assert_int_equal(human_fold("short", 8), 5);
	assert_int_equal(human_fold("two words", 9), 9);
	assert_int_equal(human_fold("two words", 8), 3);
	assert_int_equal(human_fold("two words", 3), 3);
	assert_int_equal(human_fold("unbroken", 3), 3);
	assert_int_equal(human_fold("\xc3\xa4\xc3\xa4\xc3\xa4", 2), 4);
	assert_int_equal(human_fold("", 2), 0);
	/* Two wide characters, and a letter with a combining accent. */
	assert_int_equal(human_width("\u65e5\u672c"), 4);
	assert_int_equal(human_cut("\u65e5\u672c", 3), 3);
	assert_int_equal(human_fold("\u65e5\u672c", 1), 3);
	assert_int_equal(human_width("e\u0301"), 1);
}

static void check_safe(const char *text, const char *want)
{
	_cleanup_free_ char *got = human_safe(text);

	assert_string_equal(got, want);
}

static void test_safe(void **state)
{
	check_safe(NULL, "");
	check_safe("plain text", "plain text");
	check_safe("gr\xc3\xbc\xc3\x9f", "gr\xc3\xbc\xc3\x9f");
	check_safe("\xe2\x86\x92 \xf0\x9f\x98\x80", "\xe2\x86\x92 \xf0\x9f\x98\x80");
	/* Escape sequences that begin with ESC or with the C1 character CSI. */
	check_safe("\x1b]0;title\x07", "?]0;title?");
	check_safe("a\xc2\x9b"
		   "2J",
		   "a??2J");
	check_safe("a\nb\tc\x7f", "a?b?c?");
	/* Invalid UTF-8: truncated, overlong, beyond Unicode, and a lone continuation byte. */
	check_safe("\xc3", "?");
	check_safe("\xe2\x86", "??");
	check_safe("\xc0\x9b", "??");
	check_safe("\xe0\x80\x9b", "???");
	check_safe("\xf0\x80\x80\x9b", "????");
	check_safe("\xf5\x80\x80\x80", "????");
	check_safe("\xf4\x90\x80\x80", "????");
	check_safe("\xed\xa0\x80", "???"); /* a surrogate */
	check_safe("\x80x", "?x");
}

static char *print(const struct table *t, size_t width, int *ret)
{
	char *text = NULL;
	size_t len;
	FILE *f = open_memstream(&text, &len);

	assert_non_null(f);
	*ret = table_print(t, f, width);
	fclose(f);
	return text;
}

static const char *const columns[] = {">N", "NAME", "TEXT", NULL};

static void test_table(void **state)
{
	_cleanup_(table_freep) struct table *t = table_new(columns);
	_cleanup_free_ char *text = NULL;
	int r;

	table_add(t, "%d", 7);
	table_add(t, "%s", "\xc3\xbc");
	table_add(t, "%s", "a\x1b[31m");
	table_add(t, "%d", 12345);
	table_add(t, "%s", "longer name");
	table_add(t, "%s", "");
	text = print(t, 0, &r);
	assert_int_equal(r, 0);
	assert_string_equal(text, "    N  NAME         TEXT\n"
				  "    7  \xc3\xbc            a?[31m\n"
				  "12345  longer name  \n");
}

static void test_cut(void **state)
{
	_cleanup_(table_freep) struct table *t = table_new(columns);
	_cleanup_free_ char *text = NULL;
	int r;

	table_add(t, "1");
	table_add(t, "name");
	table_add(t, "%s",
		  "\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4");
	text = print(t, 17, &r);
	assert_int_equal(r, 0);
	assert_string_equal(text,
			    "N  NAME  TEXT\n1  name  "
			    "\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\xc3\xa4\n");
}

/* Columns are hidden in the given order, only as needed, and stay hidden on request. */
static void test_fit(void **state)
{
	static const char *const wide[] = {">ID", "USER", "NODE", "COMMAND", NULL};
	static const char *const spare[] = {"NODE", "nothing", "USER", NULL};
	_cleanup_free_ char *text = NULL;
	int r;

	for (size_t width = 10; width < 40; width++) {
		_cleanup_(table_freep) struct table *t = table_new(wide);
		size_t gone = width >= 29 ? 0 : width >= 23 ? 1 : 3;

		for (const char *const *p =
			     (const char *const[]){"1", "alice", "n1", "make -j 8 all", NULL};
		     *p; p++)
			table_add(t, "%s", *p);
		assert_int_equal(table_fit(t, spare, 0, width, 12), gone);
		assert_int_equal(table_fit(t, spare, 0, 0, 12), 0);
		if (width != 25)
			continue;
		text = print(t, width, &r);
		assert_string_equal(text, "ID  USER   COMMAND\n 1  alice  make -j 8 all\n");
		assert_int_equal(table_fit(t, spare, 3, 1000, 12), 3);
	}
}

static void test_wrapped_column(void **state)
{
	static const char *const notes[] = {">N", "\nNOTES", NULL};
	_cleanup_(table_freep) struct table *t = table_new(notes);
	_cleanup_free_ char *text = NULL, *whole = NULL, *screen = NULL;
	_cleanup_free_ size_t *heights = NULL;
	size_t rows, len;
	FILE *f;
	int r;

	table_add(t, "1");
	table_add(t, "cannot be reached: no route");
	table_add(t, "2");
	table_add(t, "%s", "");
	text = print(t, 15, &r);
	assert_string_equal(text, "N  NOTES\n"
				  "1  cannot be\n"
				  "   reached: no\n"
				  "   route\n"
				  "2  \n");
	whole = print(t, 0, &r);
	assert_string_equal(whole, "N  NOTES\n1  cannot be reached: no route\n2  \n");
	f = open_memstream(&screen, &len);
	assert_int_equal(table_print_whole(t, f, 15, &heights, &rows), 0);
	fclose(f);
	assert_string_equal(screen, text);
	assert_int_equal(rows, 3);
	assert_int_equal(heights[0], 1);
	assert_int_equal(heights[1], 3);
	assert_int_equal(heights[2], 1);
}

static void test_many_rows(void **state)
{
	_cleanup_(table_freep) struct table *t = table_new(columns);
	_cleanup_free_ char *text = NULL;
	size_t lines = 0;
	int r;

	for (int i = 0; i < 3 * 1000; i++)
		table_add(t, "%d", i);
	text = print(t, 0, &r);
	assert_int_equal(r, 0);
	for (const char *p = text; *p; p++)
		lines += *p == '\n';
	assert_int_equal(lines, 1001);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_bytes),
		cmocka_unit_test(test_times),
		cmocka_unit_test(test_numbers),
		cmocka_unit_test(test_fold),
		cmocka_unit_test(test_safe),
		cmocka_unit_test(test_table),
		cmocka_unit_test(test_cut),
		cmocka_unit_test(test_fit),
		cmocka_unit_test(test_wrapped_column),
		cmocka_unit_test(test_many_rows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
