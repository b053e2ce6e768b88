/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the table of connections that stay with former copies, and its form in a frame. */
#include <math.h>

#include "relay/closing_flows.h"
#include "test/unit/harness.h"

static const struct flow *flow_number(uint32_t i)
{
	static struct flow f;

	f = (struct flow){.remote = address_mapped(&i), .local_port = 80};
	return &f;
}

static void test_add_and_expire(void **state)
{
	struct closing_flow *table = NULL;

	for (uint32_t i = 1; i <= 3; i++)
		closing_add(&table, flow_number(i), 2, 1, i);
	closing_add(&table, flow_number(1), 3, 2, 9);
	assert_int_equal(HASH_COUNT(table), 3);
	assert_int_equal(closing_find(table, flow_number(1))->node, 3);
	assert_int_equal(closing_find(table, flow_number(1))->gen, 2);
	closing_expire(&table, 3);
	assert_null(closing_find(table, flow_number(2)));
	closing_remove(&table, closing_find(table, flow_number(3)));
	closing_remove(&table, closing_find(table, flow_number(1)));
	assert_null(table);
}

static void test_full_table_travels(void **state)
{
	const size_t len = CLOSING_FLOWS_MAX * sizeof(struct closing_record);
	struct closing_flow *table = NULL, *copy = NULL;
	uint8_t *records = malloc(len);

	for (uint32_t i = 0; i < CLOSING_FLOWS_MAX + 10; i++)
		closing_add(&table, flow_number(i), i + 1, i + 2, 1);
	assert_int_equal(HASH_COUNT(table), CLOSING_FLOWS_MAX);
	closing_pack(table, records);
	closing_unpack(&copy, records, len - 1, 5);
	assert_int_equal(HASH_COUNT(copy), CLOSING_FLOWS_MAX - 1);
	closing_unpack(&copy, records, len, 7);
	for (uint32_t i = 0; i < CLOSING_FLOWS_MAX; i++) {
		const struct closing_flow *c = closing_find(copy, flow_number(i));

		assert_true(c && c->node == i + 1 && c->gen == i + 2 && c->seen > 6);
	}
	closing_expire(&table, HUGE_VAL);
	closing_expire(&copy, HUGE_VAL);
	free(records);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_add_and_expire),
		cmocka_unit_test(test_full_table_travels),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
