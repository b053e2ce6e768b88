/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which exit statuses are kept (daemon/home/ended/exit_statuses.h). */
#include "daemon/home/ended/exit_statuses.h"
#include "test/unit/harness.h"

#define NOW 1800000000u

static void add(struct exit_statuses *t, uint64_t job, uint32_t uid, uint32_t ended)
{
	const struct exit_status s = {
		.job = job, .uid = uid, .ended = ended, .status = (uint16_t)job};

	assert_int_equal(exit_statuses_add(t, &s), 0);
}

static void test_a_flood_costs_only_its_user(void **state)
{
	const uint64_t last = 450000;
	struct exit_statuses *t = exit_statuses_new();

	assert_null(exit_statuses_find(t, 1, NOW));
	add(t, 1, 1001, NOW);
	for (uint64_t job = 2; job <= last; job++)
		add(t, job, 1000, NOW);
	for (uint64_t job = last; job > last - EXIT_STATUSES_PER_USER; job--)
		assert_int_equal(exit_statuses_find(t, job, NOW)->status, (uint16_t)job);
	assert_int_equal(exit_statuses_find(t, 1, NOW)->uid, 1001);
	assert_null(exit_statuses_find(t, 2, NOW));
	assert_null(exit_statuses_at(t, 301000));
	exit_statuses_free(t);
}

static void test_a_week(void **state)
{
	struct exit_statuses *t = exit_statuses_new();

	add(t, 1, 1001, NOW);
	assert_non_null(exit_statuses_find(t, 1, NOW + EXIT_STATUS_SECONDS));
	assert_null(exit_statuses_find(t, 1, NOW + EXIT_STATUS_SECONDS + 1));
	for (uint64_t job = 2; job < 200; job++)
		add(t, job, 1000, NOW + EXIT_STATUS_SECONDS + 1);
	assert_int_equal(exit_statuses_at(t, 0)->job, 2);
	exit_statuses_free(t);
}

static void test_a_packed_status_overrides(void **state)
{
	const struct exit_status in = {7, 1000, NOW, 3, 0x300, false, true}, *out;
	struct exit_statuses *t = exit_statuses_new();
	uint8_t buf[EXIT_STATUS_PACKED_BYTES];
	struct packer p = packer_on(buf, sizeof(buf));

	add(t, 7, 1000, NOW);
	exit_status_pack(&p, &in);
	assert_false(exit_statuses_unpack(t, &(struct unpacker){.data = buf, .len = p.len - 1}));
	assert_true(exit_statuses_unpack(t, &(struct unpacker){.data = buf, .len = p.len}));
	out = exit_statuses_find(t, 7, NOW);
	assert_true(out->node == 3 && out->status == 0x300 && !out->lost && out->timed_out);
	exit_statuses_free(t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_flood_costs_only_its_user),
		cmocka_unit_test(test_a_week),
		cmocka_unit_test(test_a_packed_status_overrides),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
