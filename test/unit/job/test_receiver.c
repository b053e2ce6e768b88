/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks that the guest can fork helpers as soon as it has started its thread. */
#include <sched.h>
#include <unistd.h>

#include "common/system/child.h"
#include "job/guest/tether/receiver.h"
#include "test/unit/harness.h"

/* On one CPU a new thread usually has to wait for its creator. */
static void test_a_child_can_change_its_ids(void **state)
{
	cpu_set_t one;

	CPU_ZERO(&one);
	CPU_SET((size_t)sched_getcpu(), &one);
	assert_int_equal(sched_setaffinity(0, sizeof(one), &one), 0);
	assert_int_equal(sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0}), 0);
	for (int i = 0; i < 20; i++) {
		int pidfd;
		pid_t pid;

		assert_non_null(receiver_start());
		pid = child_fork(&(struct child_setup){0}, &pidfd);
		if (pid == 0) {
			alarm(20);
			_exit(setgid(getgid()) < 0);
		}
		assert_int_equal(child_wait(pid), 0);
		close(pidfd);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_child_can_change_its_ids),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
