/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which paths of a peer the write tracker refuses. */
#include <errno.h>
#include <unistd.h>

#include "mfsfuse/server/tracker/local_files.h"
#include "test/unit/harness.h"

static void test_path_may_not_lead_upwards(void **state)
{
	struct local_files *all = local_files_new((struct tracker_queues){0}, getuid(), getgid());
	LOCAL_FILE(file);

	assert_non_null(all);
	assert_int_equal(local_files_open(all, "/tmp/../etc/passwd", &file), -EINVAL);
	assert_int_equal(file.dir, -1);
	assert_int_equal(local_files_open(all, "/../etc/passwd", &file), -EINVAL);
	assert_int_not_equal(local_files_open(all, "/tmp/..a/b..", &file), -EINVAL);
	local_files_free(all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_path_may_not_lead_upwards),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
