/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests when two nodes count as having the same mount of NFS. */
#include <string.h>

#include "common/cleanup.h"
#include "daemon/copies/own_nfs.h"
#include "test/unit/harness.h"

#define ROOT "1 0 8:1 / / rw - ext4 /dev/a rw\n"
#define OPTIONS " rw,sec=sys,local_lock=none,addr=10.0.0.9\n"
#define USUAL "2 1 0:9 / /a/b rw - nfs4 files:/x" OPTIONS

static bool is_same(const char *of_home, const char *of_node)
{
	_cleanup_(mount_table_done) struct mount_table home = {0}, node = {0};
	Mosix__JobSpec spec = MOSIX__JOB_SPEC__INIT;
	bool same;

	assert_int_equal(mount_table_parse(&home, strdup(of_home)), 0);
	assert_int_equal(mount_table_parse(&node, strdup(of_node)), 0);
	assert_int_equal(own_nfs_offer(&spec, &home, "/a/b"), 0);
	assert_int_equal(own_nfs_covers(&spec, "/a/b/c"), spec.n_nfs_mounts);
	assert_false(own_nfs_covers(&spec, "/a/bc"));
	assert_false(own_nfs_matches(&node, &(Mosix__NfsMount)MOSIX__NFS_MOUNT__INIT));
	same = spec.n_nfs_mounts && own_nfs_matches(&node, spec.nfs_mounts[0]);
	own_nfs_clear(&spec);
	free(spec.nfs_mounts);
	return same;
}

static void test_the_same_export(void **state)
{
	assert_true(is_same(ROOT USUAL, ROOT "7 1 0:5 / /a/b rw,nosuid - nfs alias:/x" OPTIONS));
	assert_true(is_same(ROOT USUAL, ROOT "2 1 0:4 / /a/b rw - autofs systemd-1 rw\n"
					     "3 2 0:5 / /a/b rw - nfs4 files:/x" OPTIONS));
}

static void test_other_files_or_rights(void **state)
{
	static const char *const others[] = {
		ROOT,
		ROOT "2 1 0:9 / /a/b rw - nfs4 files:/y" OPTIONS,
		ROOT "2 1 0:9 /part /a/b rw - nfs4 files:/x" OPTIONS,
		ROOT "2 1 0:9 / /a/b ro - nfs4 files:/x" OPTIONS,
		ROOT "2 1 0:9 / /a/b rw,noexec - nfs4 files:/x" OPTIONS,
		ROOT "2 1 0:9 / /a/b rw - fuse.nfs files:/x" OPTIONS,
		ROOT "2 1 0:9 / /a/b rw - nfs4 files:/x rw,sec=sys,local_lock=none,addr=10.0.0.8\n",
		ROOT USUAL "3 2 0:7 / /a/b rw - tmpfs above rw\n",
		ROOT USUAL "3 1 0:7 / /a rw - tmpfs above rw\n",
		NULL,
	};

	for (size_t i = 0; others[i]; i++)
		assert_false(is_same(ROOT USUAL, others[i]));
}

static void test_equal_but_not_shared(void **state)
{
	static const char *const unfit[] = {
		ROOT "2 1 0:9 / /a/b rw - nfs f:/x rw,sec=sys,local_lock=none,addr=127.0.0.1\n",
		ROOT "2 1 0:9 / /a/b rw - nfs f:/x rw,sec=sys,local_lock=all,addr=10.0.0.9\n",
		ROOT "2 1 0:9 / /a/b rw - nfs f:/x rw,sec=krb5,local_lock=none,addr=10.0.0.9\n",
		NULL,
	};

	for (size_t i = 0; unfit[i]; i++)
		assert_false(is_same(unfit[i], unfit[i]));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_same_export),
		cmocka_unit_test(test_other_files_or_rights),
		cmocka_unit_test(test_equal_but_not_shared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
