/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests the times of a move's steps (daemon/moves/timing.c) when the nodes' clocks differ and
 * messages are delayed.
 */
#include "common/clock.h"
#include "daemon/base/mosixd.h"
#include "daemon/moves/move_priv.h"
#include "test/unit/harness.h"

#define SOURCE 2
#define BEHIND 1000000 /* offset of the source's clock, in microseconds */

static void report_step(struct move *mv, const char *name, int64_t done)
{
	Mosix__MoveStep step = MOSIX__MOVE_STEP__INIT, *list = &step;
	Mosix__MoveProgress m = MOSIX__MOVE_PROGRESS__INIT;

	step.name = (char *)(uintptr_t)name;
	step.usec = done;
	m.steps = &list;
	m.n_steps = 1;
	move_steps_record(mv, SOURCE, &m);
}

static void delayed_message_keeps_order(void **state)
{
	struct move mv = {.machine = {.home = 1, .source = SOURCE, .destination = 3}};
	const int64_t now = clock_usec(), there = now + BEHIND;
	struct move_steps_reply buf;
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	mv.started_usec = now - 900000;
	report_step(&mv, "frozen", there - 500000); /* arrives half a second late */
	report_step(&mv, "copied", there - 400000);
	report_step(&mv, "sent", there);
	move_steps_reply(&mv, &buf, &reply);
	assert_int_equal(reply.n_steps, 3);
	assert_string_equal(reply.steps[0]->name, "frozen");
	assert_int_equal(reply.steps[1]->usec - reply.steps[0]->usec, 100000);
	assert_int_equal(reply.steps[2]->usec - reply.steps[1]->usec, 400000);
	assert_true(reply.steps[2]->usec >= 900000);
}

static void hostile_clock_is_ignored(void **state)
{
	struct move mv = {.machine = {.home = 1, .source = SOURCE, .destination = 3}};
	struct move_steps_reply buf;
	Mosix__Reply reply = MOSIX__REPLY__INIT;

	report_step(&mv, "sent", INT64_MAX);
	report_step(&mv, "sent", INT64_MIN);
	move_steps_reply(&mv, &buf, &reply);
	assert_int_equal(reply.n_steps, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(delayed_message_keeps_order),
		cmocka_unit_test(hostile_clock_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
