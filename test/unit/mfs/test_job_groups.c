/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tests how the client of /mfs finds the cgroups of jobs. Ordinary directories stand in for the
 * cgroups.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "common/fd.h"
#include "common/job_id.h"
#include "mfsfuse/wire/job_groups.h"
#include "test/unit/harness.h"

static void test_jobs_group_from_own_group(void **state)
{
	struct cgroup_path jobs;
	struct job_groups g;

	job_groups_from_own(&g, "/box/system.slice/mosixd.service/guests",
			    "/cg/box/system.slice/mosixd.service/guests");
	assert_string_equal(
		job_groups_rest(&g, "/box/system.slice/mosixd.service/jobs/1.2.1", NULL), "1.2.1");
	assert_string_equal(job_groups_rest(&g, "/box/mosix-jobs.service/jobs/user-7/1.2.1", &jobs),
			    "user-7/1.2.1");
	assert_string_equal(jobs.s, "/cg/box/mosix-jobs.service/jobs");
	assert_null(job_groups_rest(&g, "/mosix-jobs.service/jobs/1.2.1", NULL));
	assert_null(job_groups_rest(&g, "/box/user.slice/mosix-jobs.service/jobs/1.2.1", NULL));
	job_groups_from_own(&g, "/guests", "/cg/guests");
	assert_string_equal(job_groups_rest(&g, "/jobs/1.2.1", NULL), "1.2.1");
	assert_null(job_groups_rest(&g, "/mosix-jobs.service/jobs/1.2.1", NULL));
}

static bool add_home(const char *path, uint64_t job, void *sum)
{
	assert_non_null(strstr(path, jobid_str(job).s));
	*(uint64_t *)sum += jobid_home(job);
	return jobid_home(job) == 100;
}

static void test_each_visits_all_jobs(void **state)
{
	static const char *const groups[] = {"system.slice/mosixd.service/jobs/1.7.1",
					     "mosix-jobs.service/jobs/user-1001/20.3.2",
					     "mosix-jobs.service/jobs/user-1001/10.4.1",
					     "mosix-jobs.service/jobs/user-0",
					     "mosix-jobs.service/jobs/cgroup.stat"};
	struct job_groups g;
	char top[] = "/tmp/job-groups.XXXXXX", path[128];
	uint64_t sum = 0;

	assert_non_null(mkdtemp(top));
	snprintf(path, sizeof(path), "%s/system.slice/mosixd.service/guests", top);
	job_groups_from_own(&g, path + strlen(top), path);
	assert_false(job_groups_exist(&g));
	for (size_t i = 0; i < ARRAY_SIZE(groups); i++) {
		char group[128];

		snprintf(group, sizeof(group), "%s/%s", top, groups[i]);
		assert_int_equal(mkdir_p(group, 0700), 0);
	}
	assert_true(job_groups_exist(&g));
	assert_false(job_groups_each(&g, add_home, &sum));
	assert_int_equal(sum, 31);
	snprintf(path, sizeof(path), "rm -r %s", top);
	assert_int_equal(system(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_jobs_group_from_own_group),
		cmocka_unit_test(test_each_visits_all_jobs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
