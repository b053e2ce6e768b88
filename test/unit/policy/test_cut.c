/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the order in which a family is saved, and that each wait ends. */
#include "policy/family/cut.h"
#include "test/unit/harness.h"

static enum cut_action next(struct cut *c, enum member_state root, enum member_state a,
			    enum member_state b, int64_t now_ms)
{
	struct cut_facts f = {.root = root, .now_ms = now_ms};

	f.children[a]++;
	f.children[b]++;
	return cut_next(c, &f);
}

#define EXPECT(action, root, a, b, ms) \
	assert_int_equal(next(&c, MEMBER_##root, MEMBER_##a, MEMBER_##b, ms), CUT_##action)

static void test_order(void **state)
{
	struct cut c = {0};

	EXPECT(WAIT, IDLE, IDLE, UNSETTLED, 0);
	EXPECT(HOLD_CHILDREN, IDLE, IDLE, IDLE, 0);
	EXPECT(HOLD_CHILDREN, IDLE, DONE, IDLE, 0);
	assert_false(cut_is_fixed(&c));
	EXPECT(HOLD_ROOT, IDLE, DONE, DONE, 0);
	assert_true(cut_is_fixed(&c));
	EXPECT(DUMP, DONE, DONE, DONE, 0);
	assert_true(cut_is_closed(&c));
	EXPECT(RUN, DONE, DONE, DONE, 0);
	assert_false(cut_is_closed(&c));
	EXPECT(PUBLISH, DONE, DONE, DONE, 0);
}

static void test_no_step_without_every_member(void **state)
{
	for (enum cut_action last = CUT_WAIT; last < CUT_FAIL; last++) {
		for (unsigned int i = 0; i < MEMBER_STATES * MEMBER_STATES; i++) {
			const enum member_state root = i / MEMBER_STATES, child = i % MEMBER_STATES;
			struct cut c = {.last = last};
			const enum cut_action a = next(&c, root, child, MEMBER_DONE, CUT_PAUSE_MS);

			if (a >= CUT_HOLD_ROOT && a <= CUT_PUBLISH)
				assert_int_equal(child, MEMBER_DONE);
			if (a >= CUT_DUMP && a <= CUT_PUBLISH)
				assert_true(root == MEMBER_DONE && a == last + 1);
			c = (struct cut){.last = last};
			assert_true(next(&c, root, child, MEMBER_DONE, CUT_DISK_MS) >= CUT_RETRY);
		}
	}
}

static void test_attempts(void **state)
{
	struct cut c = {0};

	EXPECT(RETRY, IDLE, FAILED, DONE, 0);
	EXPECT(WAIT, IDLE, IDLE, IDLE, CUT_PAUSE_MS - 1);
	EXPECT(HOLD_ROOT, IDLE, DONE, DONE, CUT_PAUSE_MS);
	EXPECT(RETRY, DONE, DONE, IDLE, CUT_PAUSE_MS);
	EXPECT(FAIL, FAILED, DONE, DONE, CUT_PAUSE_MS);
	c = (struct cut){.last = CUT_DUMP};
	EXPECT(FAIL, DONE, FAILED, DONE, 0);
}

static void test_frozen_children_wait_less(void **state)
{
	struct cut c = {0};

	EXPECT(WAIT, IDLE, UNSETTLED, IDLE, CUT_STILL_MS);
	EXPECT(WAIT, IDLE, UNSETTLED, DONE, CUT_STILL_MS - 1);
	EXPECT(RETRY, IDLE, UNSETTLED, DONE, CUT_STILL_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_no_step_without_every_member),
		cmocka_unit_test(test_attempts),
		cmocka_unit_test(test_frozen_children_wait_less),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
