/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which limits a copy gets (daemon/queue/binding.h), with stand-ins for its cgroup. */
#include "daemon/base/mosixd.h"
#include "daemon/base/user_cgroup.h"
#include "daemon/copies/copies.h"
#include "daemon/copies/copy_memory.h"
#include "daemon/queue/binding.h"
#include "test/unit/harness.h"

#define DECLARED_MIB 100

static struct mosixd node = {.config.conf.binds_needs = true};
static struct copy copy;
static uint32_t size_mib, limit_cpus, limit_mib;

struct copy *copies_first(struct mosixd *d)
{
	return &copy;
}

void copy_cgroup(const struct copy *c, char *ret, size_t size)
{
	*ret = '\0';
}

struct memory_use copy_read_memory(const struct copy *c)
{
	return (struct memory_use){.bytes = (uint64_t)size_mib << 20};
}

int user_cgroup_limit_copy(const char *cgroup, uint32_t uid, uint32_t cpus, uint32_t memory_mib,
			   struct err *e)
{
	limit_cpus = cpus;
	limit_mib = memory_mib;
	return 0;
}

enum origin { STARTED, MOVED, RESUMED };

/* Returns the limit on the memory of a new copy of @mib. */
static uint32_t bind_copy(enum origin origin, uint32_t mib)
{
	Mosix__GuestStartResult result = MOSIX__GUEST_START_RESULT__INIT;

	copy = (struct copy){.d = &node,
			     .state = MOSIX__GUEST_STATE__GUEST_RUNNING,
			     .need = {.cpus = 2, .memory_mib = DECLARED_MIB},
			     .resume_mib = origin == RESUMED ? DECLARED_MIB : 0};
	size_mib = mib;
	limit_cpus = 0;
	if (origin != MOVED)
		binding_on_start(&copy, &result);
	binding_tick(&node);
	binding_on_copy_removed(&copy);
	assert_int_equal(limit_cpus, 2);
	return limit_mib;
}

static void test_a_job_that_fits_is_bound(void **state)
{
	assert_int_equal(bind_copy(MOVED, 50), DECLARED_MIB);
	assert_int_equal(bind_copy(RESUMED, 50), DECLARED_MIB);
}

static void test_a_job_that_arrives_larger_keeps_its_memory(void **state)
{
	assert_int_equal(bind_copy(MOVED, 150), 0);
	assert_int_equal(bind_copy(RESUMED, 150), 0);
}

static void test_a_new_job_cannot_outrun_its_limit(void **state)
{
	assert_int_equal(bind_copy(STARTED, 150), DECLARED_MIB);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_job_that_fits_is_bound),
		cmocka_unit_test(test_a_job_that_arrives_larger_keeps_its_memory),
		cmocka_unit_test(test_a_new_job_cannot_outrun_its_limit),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
