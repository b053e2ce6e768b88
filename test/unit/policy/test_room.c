/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the decisions of node 1, which has 4 CPUs and 4000 MiB. */
#include "policy/queue/room.h"
#include "policy/queue/rules.h"
#include "test/unit/policy/policy_world.h"

#define WISH(number, ...) ((struct wish){.job = (number), .count = 1, .need = {__VA_ARGS__}})
#define HOLD(...) hold((struct need){__VA_ARGS__})
#define ADMITS(...) room_admits(room, &view, &(struct need){__VA_ARGS__})

static struct room *room;
static struct node_facts self, other;
static struct holder holders[8];
static struct room_view view;
static struct room_action action;

static int set_up(void **state)
{
	room = room_new(0);
	self = world_node(1);
	self.cpus = 3200;
	other = world_node(2);
	view = (struct room_view){
		.self = &self,
		.nodes = &other,
		.guest_places = 100,
		.memory_mib = 4000,
		.free_memory_mib = 4000,
		.holders = holders,
	};
	return 0;
}

static int tear_down(void **state)
{
	room = room_free(room);
	return 0;
}

static struct holder *hold(struct need need)
{
	struct holder *h = &holders[view.holder_count++];

	*h = (struct holder){.job = 100 + view.holder_count,
			     .need = need,
			     .here_ms = 60000,
			     .can_move = true,
			     .can_park = true};
	view.free_memory_mib -= need.memory_mib;
	return h;
}

static void wish(uint32_t home, struct wish w)
{
	assert_int_equal(room_set_wishes(room, view.now_ms, home, &w, 1), 0);
}

static void reserve(struct wish w)
{
	w.reserves = true;
	wish(1, w);
}

/* Returns the job that gets a grant, or 0. */
static uint64_t granted(void)
{
	if (!room_decide(room, &view, &action))
		return 0;
	assert_int_equal(action.kind, ROOM_GRANT);
	return action.grant.job;
}

/* Returns how many jobs like @w would get a grant. */
static int capacity(uint32_t home, struct wish w)
{
	int count = 0;

	w.count = 100;
	wish(home, w);
	while (granted())
		count++;
	room_forget_home(room, home);
	return count;
}

static void expect_eviction(unsigned int kind, const struct holder *h)
{
	assert_true(room_decide(room, &view, &action));
	assert_int_equal(action.kind, kind);
	assert_int_equal(action.holder, h->job);
}

static void test_cpus_and_memory(void **state)
{
	view.owner_tasks = 500;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 4);
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .memory_mib = 1500)), 2);
	HOLD(.cpus = 0)->demand = 400;
	HOLD(.cpus = 1)->demand = 9000;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 2);
	self.flags = NODE_MEMORY_LOW;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 0);
	self.flags = 0;
	view.free_memory_mib = 5;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 0);
	view.owner_tasks = 9000;
	assert_int_equal(capacity(2, WISH(1, .memory_mib = 5)), 1);
}

static void test_closed_node(void **state)
{
	view.guest_places = 3;
	self.classes = 1;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 3);
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .job_class = 1)), 0);
	self.flags = NODE_NO_GUESTS;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1)), 0);
	assert_int_equal(capacity(1, WISH(1, .cpus = 1, .job_class = 1)), 4);
	self.flags = NODE_DRAINING;
	assert_int_equal(capacity(1, WISH(1, .cpus = 1)), 0);
}

static void test_grant_holds(void **state)
{
	wish(2, WISH(1, .cpus = 4, .memory_mib = 700));
	assert_int_equal(granted(), 1);
	assert_int_equal(room_set_wishes(room, 0, 2, NULL, 0), 0);
	view.now_ms += 86400000;
	assert_int_equal(capacity(3, WISH(2, .cpus = 1)), 0);
	assert_int_equal(room_granted_mib(room), 700);
	assert_false(ADMITS(.cpus = 0));
	assert_false(room_release(room, 3, action.grant.serial));
	assert_true(room_release(room, 2, action.grant.serial));
	assert_false(room_release(room, 2, action.grant.serial));
	assert_true(room_is_idle(room));
	assert_true(ADMITS(.cpus = 4));
}

static void test_wish_crosses_its_grant(void **state)
{
	wish(2, WISH(1, .cpus = 1));
	assert_int_equal(granted(), 1);
	wish(2, WISH(1, .cpus = 1));
	assert_int_equal(granted(), 0);
}

/* User 2 has used less than user 3 through each home, but more through all. */
static void test_order(void **state)
{
	const struct wish wishes[] = {
		{1, {.uid = 1, .rank = 1}, 1, .use = 1e9},
		{2, {.uid = 3}, 1, .use = 3000},
		{3, {.uid = 2, .priority = 9}, 1, .use = 1000},
		{4, {.uid = 2}, 1, .use = 1000, .resumes = true},
		{6, {.uid = 2}, 1, .use = 1000, .waited_ms = 9},
		{5, {.uid = 2}, 1, .use = 1000},
	};

	for (uint32_t i = 6; i > 0; i--)
		wish(i, wishes[i - 1]);
	for (int i = 0; i < 6; i++)
		assert_int_equal(granted(), wishes[i].job);
}

static void test_users_take_turns(void **state)
{
	wish(1, (struct wish){1, {.uid = 1, .cpus = 1}, .count = 9});
	wish(2, (struct wish){2, {.uid = 2, .cpus = 1}, .count = 9});
	for (int i = 0; i < 4; i++)
		assert_int_equal(granted(), 1 + i % 2);
}

static void test_gap_by_limits(void **state)
{
	HOLD(.cpus = 2, .limit_s = 100);
	reserve(WISH(1, .cpus = 3));
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .limit_s = 100)), 2);
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .limit_s = 101)), 1);
	assert_int_equal(capacity(2, WISH(2, .cpus = 1)), 1);
	assert_false(ADMITS(.cpus = 2));
}

static void test_gap_without_limits(void **state)
{
	HOLD(.cpus = 1, .memory_mib = 2000);
	reserve(WISH(1, .cpus = 1, .memory_mib = 3000));
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .memory_mib = 500)), 3);
	view.now_ms += 60000;
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .memory_mib = 500)), 0);
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .limit_s = 60)), 3);
}

static void test_heavy_user_does_not_starve(void **state)
{
	const struct wish large = {1, {.uid = 1, .cpus = 4}, 1, .use = 1e9};

	HOLD(.uid = 2, .cpus = 1);
	for (int minutes = 0; minutes <= 240; minutes++, view.now_ms += 60000) {
		struct wish again = large;

		again.waited_ms = view.now_ms;
		reserve(again);
		assert_int_equal(capacity(2, WISH(2, .uid = 2, .cpus = 1)), minutes < 240 ? 3 : 0);
	}
}

/* Too large for the node, for what its owner leaves, and for what the user's own job leaves. */
static void test_hopeless_wish_blocks_nobody(void **state)
{
	view.owner_tasks = 1000;
	HOLD(.uid = 1, .cpus = 1);
	for (uint32_t cpus = 5; cpus >= 3; cpus--) {
		reserve(WISH(cpus, .uid = 1, .cpus = cpus));
		view.now_ms += 86400000;
		assert_int_equal(capacity(2, WISH(9, .uid = 2, .cpus = 1)), 2);
	}
	assert_int_equal(room_report(room, &view).fixed_cpus, 1);
}

static void test_parks_fewest(void **state)
{
	HOLD(.cpus = 1);
	HOLD(.cpus = 1)->memory_mib = 900;
	HOLD(.cpus = 2)->memory_mib = 200;
	reserve(WISH(1, .cpus = 2, .priority = 1));
	assert_int_equal(granted(), 0);
	assert_true(room_report(room, &view).can_park);
	view.now_ms += 2000;
	expect_eviction(ROOM_PARK, &holders[2]);
	holders[2].is_leaving = true;
	view.now_ms += 30000;
	assert_int_equal(granted(), 0);
	view.holder_count--;
	wish(2, (struct wish){103, {.cpus = 2}, 1, .resumes = true, .reserves = true});
	wish(3, WISH(3, .uid = 7, .cpus = 1));
	assert_int_equal(granted(), 1);
	view.now_ms += 30000;
	assert_int_equal(granted(), 0);
}

static void test_parks_only_with_right_and_gain(void **state)
{
	HOLD(.cpus = 0)->demand = 1000;
	HOLD(.cpus = 1, .uid = 2);
	HOLD(.cpus = 1)->can_park = false;
	HOLD(.cpus = 1)->memory_mib = 100;
	reserve(WISH(1, .cpus = 2, .priority = 1));
	view.now_ms += 9000;
	assert_int_equal(granted(), 0);
	reserve(WISH(2, .cpus = 2, .rank = 1));
	view.now_ms += 9000;
	expect_eviction(ROOM_PARK, &holders[3]);
	expect_eviction(ROOM_PARK, &holders[1]);
}

static void test_backs_off_and_tries_others(void **state)
{
	int tries[2] = {0};

	HOLD(.cpus = 2);
	HOLD(.cpus = 2)->memory_mib = 900;
	reserve(WISH(1, .cpus = 1, .priority = 1));
	for (; view.now_ms < 3600000; view.now_ms += 1000)
		while (room_decide(room, &view, &action))
			tries[action.holder == holders[1].job]++;
	assert_in_range(tries[0], 2, 20);
	assert_in_range(tries[1], 1, 20);
}

static void test_moves_only_if_all_fit(void **state)
{
	view.node_count = 1;
	HOLD(.cpus = 1);
	HOLD(.cpus = 1);
	reserve(WISH(1, .cpus = 4));
	view.now_ms += 9000;
	assert_int_equal(granted(), 0);
	other.cpus = 2000;
	expect_eviction(ROOM_MOVE, &holders[1]);
	expect_eviction(ROOM_MOVE, &holders[0]);
	assert_int_equal(action.node, 2);
}

static const struct cards cards = {7, {"NVIDIA T4", "NVIDIA A100", "NVIDIA A100"}};

/* Lets the job of the last grant start, and returns its GPUs. */
static uint64_t take_cards(void)
{
	const struct grant *g = &action.grant;
	const uint64_t taken = room_cards(room, &view, action.node, g->serial, &g->need);

	assert_true(room_release(room, action.node, g->serial));
	view.held_cards |= taken;
	return taken;
}

static void test_cards_by_model(void **state)
{
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 1)), 0);
	view.cards = &cards;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 1)), 3);
	assert_int_equal(capacity(2, WISH(1, .cpus = 2, .gpus = 1)), 2);
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 2)), 1);
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 1, .gpu_model = "a100")), 2);
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 2, .gpu_model = "t4")), 0);
	view.held_cards = 2;
	assert_int_equal(capacity(2, WISH(1, .cpus = 1, .gpus = 1, .gpu_model = "a100")), 1);
	assert_int_equal(room_report(room, &view).free_cards, 5);
}

static void test_granted_cards_are_kept(void **state)
{
	const struct need all = {.cpus = 1, .gpus = 3}, two = {.cpus = 1, .gpus = 2};
	const struct cards fewer = {6, {"", "NVIDIA A100", "NVIDIA A100"}};

	view.cards = &cards;
	wish(2, WISH(1, .cpus = 1, .gpus = 1));
	assert_int_equal(granted(), 1);
	/* These are starts whose grants a restart has voided. */
	assert_int_equal(room_cards(room, &view, 3, action.grant.serial, &all), 0);
	assert_int_equal(room_cards(room, &view, 3, action.grant.serial, &two), 6);
	view.cards = &fewer;
	assert_int_equal(take_cards(), 0);
}

static void test_many_cards_do_not_starve(void **state)
{
	view.cards = &cards;
	view.held_cards = 2;
	reserve(WISH(1, .cpus = 4, .gpus = 2, .gpu_model = "a100"));
	assert_int_equal(granted(), 0);
	view.now_ms += 60000;
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .gpus = 1, .gpu_model = "a100")), 0);
	assert_int_equal(capacity(2, WISH(2, .cpus = 1, .gpus = 1)), 1);
	assert_int_equal(capacity(2, WISH(2, .cpus = 1)), 4);
	view.held_cards = 0;
	wish(2, WISH(2, .cpus = 1, .gpus = 1));
	assert_int_equal(granted(), 1);
	assert_int_equal(take_cards(), 6);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_cpus_and_memory, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_closed_node, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_grant_holds, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_wish_crosses_its_grant, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_order, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_users_take_turns, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_gap_by_limits, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_gap_without_limits, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_heavy_user_does_not_starve, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_hopeless_wish_blocks_nobody, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_parks_fewest, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_parks_only_with_right_and_gain, set_up,
						tear_down),
		cmocka_unit_test_setup_teardown(test_backs_off_and_tries_others, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_moves_only_if_all_fit, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_cards_by_model, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_granted_cards_are_kept, set_up, tear_down),
		cmocka_unit_test_setup_teardown(test_many_cards_do_not_starve, set_up, tear_down),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
