/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the order and the batches in which the records of detached jobs reach a directory. */
#include <sys/stat.h>

#include "daemon/base/storage/journal.h"
#include "daemon/home/job_store.h"
#include "daemon/home/jobs.h"
#include "test/unit/harness.h"

static char *directory;
static unsigned int directory_syncs;

#undef JOURNAL_DETACHED
#define JOURNAL_DETACHED directory
#define fsync(fd) (directory_syncs++, 0)
#define fdatasync(fd) 0
#include "daemon/home/job_store.c" /* NOLINT(bugprone-suspicious-include) */

#define BACKLOG 320
#define STARTING 9999

static struct mosixd mosixd;
static unsigned int stored, stored_before_start, failures;

struct job *jobs_find(struct mosixd *d, uint64_t id)
{
	static struct job starting;

	return id == STARTING ? &starting : NULL;
}

bool job_is_starting(const struct job *j)
{
	return true;
}

static bool on_stored(struct mosixd *d, uint64_t job, unsigned int writes, int r)
{
	if (job == STARTING)
		stored_before_start = stored;
	failures += r < 0;
	stored += r < 0 ? 0 : writes;
	return r == 0;
}

static int setup(void **state)
{
	directory = test_mkdir();
	stored = failures = directory_syncs = 0;
	mosixd.loop = ev_loop_new(0);
	return chdir(directory) < 0 ? -1 : job_store_new(&mosixd, on_stored, NULL);
}

static int teardown(void **state)
{
	job_store_free(&mosixd);
	ev_loop_destroy(mosixd.loop);
	test_rmdir(directory);
	return chdir("/");
}

static void store(uint64_t job, const char *text)
{
	Mosix__Reply m = MOSIX__REPLY__INIT;

	m.text = (char *)text;
	assert_int_equal(job_store_write(&mosixd, job, &m.base), 0);
}

static bool has_record(uint64_t job, const char *text)
{
	_cleanup_free_ char *data = NULL;

	return file_read_at(AT_FDCWD, jobid_str(job).s, 99, &data, NULL) == 0 && strstr(data, text);
}

static void settle(void)
{
	while (mosixd.job_store->batch)
		ev_run(mosixd.loop, EVRUN_ONCE);
}

static void test_start_overtakes_backlog(void **state)
{
	for (uint64_t job = 1; job <= BACKLOG; job++)
		store(job, "ended");
	store(STARTING, "starts");
	settle();
	assert_int_equal(stored, BACKLOG + 1);
	assert_int_equal(stored_before_start, 1);
	assert_int_equal(directory_syncs, 1 + BACKLOG / ORDERS_PER_QUEUE);
	for (uint64_t job = 1; job <= BACKLOG; job++)
		assert_true(has_record(job, "ended"));
}

static void test_last_order_counts(void **state)
{
	store(1, "first");
	store(1, "second");
	store(1, "third");
	for (uint64_t job = 2; job < 100000; job++)
		store(job, "killed");
	for (uint64_t job = 2; job < 100000; job++)
		job_store_remove(&mosixd, job);
	job_store_free(&mosixd);
	assert_int_equal(directory_syncs, 2);
	assert_true(has_record(1, "third"));
	assert_false(has_record(2, ""));
}

static void test_failure_spares_the_batch(void **state)
{
	assert_int_equal(mkdir(jobid_str(3).s, 0700), 0);
	for (uint64_t job = 1; job <= 4; job++)
		store(job, "ended");
	settle();
	assert_int_equal(stored, 3);
	assert_int_equal(failures, 1);
	assert_int_equal(rmdir(jobid_str(3).s), 0);
	ev_invoke(mosixd.loop, &mosixd.job_store->retry_timer, 0);
	settle();
	assert_int_equal(stored, 4);
	assert_true(has_record(3, "ended"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_start_overtakes_backlog, setup, teardown),
		cmocka_unit_test_setup_teardown(test_last_order_counts, setup, teardown),
		cmocka_unit_test_setup_teardown(test_failure_spares_the_batch, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
