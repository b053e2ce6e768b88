/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how users share the queue of a link. */
#include "relay/backlog.h"
#include "test/unit/harness.h"

#define PACKET ((size_t)60000)

/* Adds packets of @uid until one is refused. Returns how many bytes it has added. */
static size_t flood(struct backlog *b, size_t *queued, uint32_t uid)
{
	const size_t before = *queued;

	while (backlog_admit(b, *queued, uid, PACKET))
		*queued += PACKET;
	return *queued - before;
}

static void test_flood_leaves_room(void **state)
{
	struct backlog b = {0};
	size_t queued = 0;

	assert_in_range(flood(&b, &queued, 1), BACKLOG_MAX / 2, BACKLOG_MAX / 2 + PACKET);
	for (int turn = 0; turn < 10000; turn++) {
		queued -= 4 * PACKET;
		(void)flood(&b, &queued, 1);
		assert_true(backlog_admit(&b, queued, 2, PACKET));
		queued += PACKET;
	}
}

static void test_many_users_stay_within_the_limit(void **state)
{
	struct backlog b = {0};
	size_t queued = 0;

	for (uint32_t uid = 0; uid < 100; uid++)
		(void)flood(&b, &queued, uid);
	assert_true(queued <= BACKLOG_MAX + PACKET);
	queued = 0;
	assert_true(flood(&b, &queued, 1) >= BACKLOG_MAX / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_flood_leaves_room),
		cmocka_unit_test(test_many_users_stay_within_the_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
