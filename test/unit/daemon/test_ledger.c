/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a ledger (daemon/base/storage/ledger.h) whose state is the sum of its entries. */
#include <sys/stat.h>

#include "daemon/base/storage/ledger.h"
#include "test/unit/harness.h"

static struct ledger *ledger;
static uint64_t sum;

static bool take(void *arg, struct unpacker *entry)
{
	sum += unpack_u64(entry);
	return !entry->failed;
}

static void put(uint64_t n)
{
	uint8_t buf[8];
	struct packer p = packer_on(buf, sizeof(buf));

	pack_u64(&p, n);
	ledger_add(ledger, &p);
}

static void describe(void *arg)
{
	put(sum);
}

static void add(uint64_t n)
{
	sum += n;
	put(n);
}

static uint64_t reopen(void)
{
	sum = 0;
	ledger = ledger_new(EV_DEFAULT, &(struct ledger_owner){"disk/file", "tail", take, describe,
							       NULL, NULL});
	return sum;
}

static void await_disk(void)
{
	ledger_hurry(ledger);
	while (access("tail", F_OK) == 0)
		ev_run(EV_DEFAULT, EVRUN_ONCE);
}

static int setup(void **state)
{
	*state = test_mkdir();
	return chdir(*state) || mkdir("disk", 0700) || reopen();
}

static int teardown(void **state)
{
	ledger_free(ledger);
	test_rmdir(*state);
	return 0;
}

static void test_the_file_stays_small(void **state)
{
	struct stat st;

	for (uint64_t i = 1; i <= 4000; i++) {
		add(i);
		if (i % 400 == 0)
			await_disk();
	}
	assert_int_equal(stat("disk/file", &st), 0);
	assert_in_range(st.st_size, 1, 17000);
	ledger_free(ledger);
	assert_int_equal(reopen(), 4000 * 4001 / 2);
}

static void test_a_written_tail_counts_once(void **state)
{
	add(1);
	await_disk();
	add(2);
	assert_int_equal(link("tail", "kept"), 0);
	ledger_free(ledger);
	assert_int_equal(rename("kept", "tail"), 0);
	assert_int_equal(reopen(), 3);
}

static void test_the_tail_outlasts_a_failed_disk(void **state)
{
	add(1);
	await_disk();
	assert_int_equal(rename("disk", "away"), 0);
	add(2);
	ledger_free(ledger);
	assert_int_equal(rename("away", "disk"), 0);
	assert_int_equal(reopen(), 3);
	await_disk();
	ledger_free(ledger);
	assert_int_equal(reopen(), 3);
}

static void test_an_unreadable_file_is_set_aside(void **state)
{
	ledger_free(ledger);
	assert_int_equal(mkdir("disk/file", 0700), 0);
	test_write("disk/file.7.tmp", "unfinished");
	assert_int_equal(reopen(), 0);
	assert_int_equal(access("disk/file.damaged", F_OK), 0);
	assert_int_equal(access("disk/file.7.tmp", F_OK), -1);
}

/* The second of three entries holds a valid line as its text. */
static void test_damage_costs_one_entry(void **state)
{
	uint8_t inner_buf[64], buf[256];
	struct packer inner = packer_on(inner_buf, sizeof(inner_buf));

	pack_u64(&inner, 2);
	ledger_lines_put(&inner, 2, &(uint64_t){htole64(100)}, 8);
	for (size_t at = 0;; at++) {
		struct packer p = packer_on(buf, sizeof(buf));
		uint64_t serial = 0;

		ledger_lines_put(&p, 1, &(uint64_t){htole64(1)}, 8);
		ledger_lines_put(&p, 2, inner.data, inner.len);
		ledger_lines_put(&p, 3, &(uint64_t){htole64(4)}, 8);
		if (at == p.len)
			break;
		buf[at] ^= 0x40;
		sum = 0;
		assert_true(ledger_lines_parse(buf, p.len, &serial, take, NULL) > 0);
		assert_true(sum == 3 || sum == 5 || sum == 6);
	}
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_the_file_stays_small),
		TEST(test_a_written_tail_counts_once),
		TEST(test_the_tail_outlasts_a_failed_disk),
		TEST(test_an_unreadable_file_is_set_aside),
		cmocka_unit_test(test_damage_costs_one_entry),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
