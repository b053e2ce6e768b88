/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the matching of models, and the choice of GPUs. */
#include "policy/queue/cards.h"
#include "test/unit/policy/policy_world.h"

#define LAST (UINT64_C(1) << 63)
#define CHOOSE(free, ...) cards_choose(&node, free, &(struct need){__VA_ARGS__})

static const struct cards node = {
	LAST | LAST >> 1 | 0xd,
	{"NVIDIA GeForce RTX 3090", "NVIDIA A10", "NVIDIA A100-SXM4-40GB",
	 "NVIDIA A100 80GB PCIe", [62] = "AMD gfx90a", "AMD gfx90a"},
};

static void test_models(void **state)
{
	assert_int_equal(cards_of_model(&node, ""), node.present);
	assert_int_equal(cards_of_model(&node, "rtx3090"), 1);
	assert_int_equal(cards_of_model(&node, "RTX_3090"), 1);
	assert_int_equal(cards_of_model(&node, "a100"), 0xc);
	assert_int_equal(cards_of_model(&node, "a100-80gb"), 8);
	assert_int_equal(cards_of_model(&node, "a10"), 0); /* slot 1 is not present */
	assert_int_equal(cards_of_model(&node, "100"), 0);
	assert_int_equal(cards_of_model(&node, "3090ti"), 0);
	assert_int_equal(cards_of_model(&node, "-"), 0);
	assert_int_equal(cards_of_model(NULL, ""), 0);
}

static void test_choice(void **state)
{
	assert_int_equal(CHOOSE(UINT64_MAX, .gpus = 0), 0);
	assert_int_equal(CHOOSE(UINT64_MAX, .gpus = 2), 5);
	assert_int_equal(CHOOSE(~UINT64_C(4), .gpus = 1, .gpu_model = "a100"), 8);
	assert_int_equal(CHOOSE(~UINT64_C(4), .gpus = 2, .gpu_model = "a100"), 0);
	assert_int_equal(CHOOSE(LAST, .gpus = 1), LAST);
	assert_int_equal(cards_choose(NULL, UINT64_MAX, &(struct need){.gpus = 1}), 0);
}

static void test_one_maker(void **state)
{
	assert_int_equal(CHOOSE(UINT64_MAX, .gpus = 4), 0);
	assert_int_equal(CHOOSE(LAST | 1, .gpus = 2), 0);
	assert_int_equal(CHOOSE(LAST | LAST >> 1 | 1, .gpus = 2), LAST | LAST >> 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_models),
		cmocka_unit_test(test_choice),
		cmocka_unit_test(test_one_maker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
