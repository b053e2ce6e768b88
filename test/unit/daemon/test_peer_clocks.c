/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which offsets a starting job gets (daemon/cluster/peer_clocks.h). */
#include "daemon/cluster/peer_clocks.h"
#include "test/unit/harness.h"

#define HOUR_NS (INT64_C(3600) * 1000000000)

/* Home has been up for @hours longer than we, less the time that its message has taken. */
static Mosix__ClockTimes ahead(int64_t hours)
{
	Mosix__ClockTimes t = peer_clocks_now();

	t.monotonic_ns += hours * HOUR_NS;
	t.boottime_ns += hours * HOUR_NS;
	return t;
}

static void ping(struct peer_clocks *c, int64_t hours)
{
	const Mosix__ClockTimes t = ahead(hours);

	peer_clocks_note(c, &t);
}

/* The order says that home is @told hours ahead, and the job one more than that. */
static void assert_start(const struct peer_clocks *c, int64_t told, int64_t wanted)
{
	struct start_clocks s;

	assert_false(start_clocks_describe(&s, 0));
	s.m.home_boot_id = (char *)"home";
	s.home = s.job = ahead(told);
	s.job.monotonic_ns += HOUR_NS;
	assert_int_equal(start_clocks_resolve(&s.m, c), 0);
	assert_in_range((wanted + 1) * HOUR_NS + s.home_offsets.monotonic_ns -
				s.m.offsets->monotonic_ns,
			0, HOUR_NS / 2);
	assert_in_range(wanted * HOUR_NS + s.home_offsets.boottime_ns - s.m.offsets->boottime_ns, 0,
			HOUR_NS / 2);
	/* Only the job's node may set the offsets. */
	assert_int_equal(start_clocks_resolve(&s.m, c), -EPROTO);
	free(s.m.offsets);
}

static void test_the_fastest_recent_message_counts(void **state)
{
	struct peer_clocks c = {0};

	assert_start(&c, -5, -5);
	ping(&c, 10);
	ping(&c, 8);
	assert_start(&c, 7, 10);
	assert_start(&c, 11, 11);
	for (int i = 1; i < PEER_CLOCKS_PINGS; i++)
		ping(&c, 6);
	assert_start(&c, 7, 8);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_fastest_recent_message_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
