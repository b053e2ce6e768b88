/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests snapshots of this very process. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/mman.h>

#include "ckpt/process/snapshot.h"
#include "test/unit/harness.h"

static struct snapshot *take(struct job_process **ret)
{
	struct snapshot *s = snapshot_take_of(&(pid_t){getpid()}, 1);

	*ret = NULL;
	assert_true(snapshot_next_process(s, ret));
	return s;
}

static void test_facts(void **state)
{
	char *dir = test_mkdir();
	const char *path = test_path(dir, "two\nlines");
	const int fd = open(path, O_RDWR | O_CREAT | O_APPEND, 0600);
	char *at = mmap(NULL, 8192, PROT_READ, MAP_SHARED, fd, 0);
	struct job_process *p;
	_cleanup_snapshot_ struct snapshot *s = take(&p);
	struct holding *file = process_find(p, HOLDS_DESCRIPTOR, (uint64_t)fd);
	struct holding *mapping = process_find(p, HOLDS_MAPPING, (uintptr_t)at + 8191);
	struct statx st;

	assert_string_equal(holding_name(file), path);
	assert_string_equal(holding_name(mapping), path);
	assert_int_equal(holding_access(file), R_OK | W_OK);
	assert_non_null(strstr(holding_info(file), "flags:"));
	assert_true(holding_stat(file, &st) && S_ISREG(st.stx_mode) && st.stx_nlink == 1);
	assert_null(process_find(p, HOLDS_MAPPING, (uintptr_t)&st));

	/* A fact is read once, except that the file system may be asked after the cache. */
	assert_int_equal(unlink(path), 0);
	assert_string_equal(holding_name(file), path);
	assert_true(holding_stat(file, &st) && st.stx_nlink == 1);
	assert_true(holding_stat_now(file, &st) && st.stx_nlink == 0);
	assert_int_equal(munmap(at, 8192), 0);
	assert_int_equal(close(fd), 0);
	test_rmdir(dir);
}

static void test_order(void **state)
{
	const pid_t pids[] = {getpid(), INT_MAX, getpid()};
	_cleanup_snapshot_ struct snapshot *s = snapshot_take_of(pids, 3);
	const struct holding *last = NULL;
	unsigned int programs = 0, mappings = 0;

	for (struct holding *h = NULL; snapshot_next(s, HOLDS_LINK | HOLDS_MAPPING, &h); last = h) {
		assert_int_not_equal(h->kind, HOLDS_DESCRIPTOR);
		assert_true(!last || last->process != h->process || last->kind <= h->kind);
		programs += h->kind == HOLDS_LINK && h->number == HELD_PROGRAM && holding_name(h);
		mappings += h->kind == HOLDS_MAPPING;
	}
	assert_true(programs == 2 && mappings > 0);
	assert_int_equal(snapshot_error(s), 0);
}

static void test_errors(void **state)
{
	_cleanup_snapshot_ struct snapshot *s = snapshot_take("/nonexistent");

	assert_true(snapshot_error(s) < 0);
	assert_false(snapshot_next(s, HOLDS_DESCRIPTOR, &(struct holding *){NULL}));
	assert_int_equal(snapshot_error(NULL), -ENOMEM);
	assert_false(snapshot_next(NULL, HOLDS_DESCRIPTOR, &(struct holding *){NULL}));
}

/* 40 copies of this process with 500 names of 2 KiB each exceed what a snapshot keeps. */
static void test_many_names(void **state)
{
	char *dir = test_mkdir(), path[PATH_MAX];
	_cleanup_snapshot_ struct snapshot *s = NULL;
	size_t len = (size_t)snprintf(path, sizeof(path), "%s", dir), found = 0;
	pid_t pids[40];

	while (len < 2048) {
		len += (size_t)snprintf(path + len, sizeof(path) - len, "/%0200d", 0);
		assert_int_equal(mkdir(path, 0700), 0);
	}
	for (int fd = 100; fd < 600; fd++) {
		const int low = open(path, O_RDONLY);

		assert_true(low >= 0 && dup2(low, fd) == fd && close(low) == 0);
	}
	for (size_t i = 0; i < 40; i++)
		pids[i] = getpid();
	s = snapshot_take_of(pids, 40);
	for (int walk = 0; walk < 2; walk++)
		for (struct holding *h = NULL; snapshot_next(s, HOLDS_DESCRIPTOR, &h);)
			found += holding_is(h, path);
	assert_int_equal(found, 2 * 40 * 500);
	close_range(100, 599, 0);
	test_rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_facts),
		cmocka_unit_test(test_order),
		cmocka_unit_test(test_errors),
		cmocka_unit_test(test_many_names),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
