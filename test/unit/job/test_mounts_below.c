/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the list of home's mounts with mounts below a FUSE server that refuses, or has stopped. */
#include <limits.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <linux/fuse.h>

#include "common/system/child.h"
#include "job/container/home_mounts.h"
#include "test/unit/harness.h"

#define LIMIT_SECONDS 20

static bool has_own_mounts;

static void reply(int fuse, uint64_t unique, int error, void *body, size_t len)
{
	struct fuse_out_header head = {(uint32_t)(sizeof(head) + len), error, unique};

	(void)!writev(fuse, (struct iovec[]){{&head, sizeof(head)}, {body, len}}, 2);
}

/*
 * Every name is a directory, and nothing is cached. After a mkdir(), lookups in "shut" fail: with
 * EINTR, because for other errors Linux would detach the mounts there.
 */
static void serve(int fuse)
{
	static uint64_t request[FUSE_MIN_READ_BUFFER];
	const struct fuse_in_header *in = (const void *)request;
	const char *name = (const char *)(in + 1);
	bool refuses = false;

	while (read(fuse, request, sizeof(request)) > 0) {
		struct fuse_init_out init = {.major = 7, .minor = 31, .max_write = 4096};
		struct fuse_entry_out entry = {.nodeid = (uint8_t)*name,
					       .attr = {.mode = S_IFDIR | 0755, .nlink = 2}};
		const bool is_lookup = in->opcode == FUSE_LOOKUP;

		refuses |= in->opcode == FUSE_MKDIR;
		if (in->opcode == FUSE_INIT)
			reply(fuse, in->unique, 0, &init, sizeof(init));
		else if (is_lookup && strcmp(name, "new") == 0)
			reply(fuse, in->unique, -ENOENT, NULL, 0);
		else if (is_lookup && !(refuses && in->nodeid == 's'))
			reply(fuse, in->unique, 0, &entry, sizeof(entry));
		else if (in->opcode != FUSE_FORGET && in->opcode != FUSE_BATCH_FORGET)
			reply(fuse, in->unique, is_lookup ? -EINTR : -EACCES, NULL, 0);
	}
}

static pid_t start_server(const char *dir)
{
	const int fuse = open("/dev/fuse", O_RDWR | O_CLOEXEC);
	char options[80];
	pid_t pid;

	snprintf(options, sizeof(options), "fd=%d,rootmode=40000,user_id=0,group_id=0", fuse);
	if (fuse < 0 || unshare(CLONE_NEWNS) < 0 ||
	    mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0 ||
	    mount("test", dir, "fuse", 0, options) < 0)
		return -1;
	pid = child_fork(&(struct child_setup){.dies_with_parent = true}, NULL);
	if (pid == 0) {
		serve(fuse);
		_exit(0);
	}
	close(fuse);
	return pid;
}

static bool is_listed(const char *point)
{
	struct mounts m, mfs;
	bool found = false;

	assert_int_equal(mounts_home(&m, &mfs), 0);
	for (size_t i = 0; i < m.count; i++)
		found |= strcmp(m.points[i], point) == 0;
	mounts_done(&m);
	mounts_done(&mfs);
	return found;
}

static void mount_below(const char *dir, const char *name)
{
	assert_int_equal(mount("below", test_path(dir, name), "tmpfs", 0, NULL), 0);
}

static void test_below_server(void **state)
{
	char *dir = test_mkdir();
	const pid_t server = start_server(dir);

	if (server < 0) {
		test_rmdir(dir);
		skip(); /* not root, or no FUSE */
		return;
	}
	has_own_mounts = true;
	alarm(LIMIT_SECONDS);
	mount_below(dir, "open");
	mount_below(dir, "shut/inner");
	mount_below(dir, "top/covered");
	mount_below(dir, "top");
	assert_int_equal(mkdir(test_path(dir, "new"), 0700), -1);
	while (!is_listed(test_path(dir, "open")))
		(void)poll(NULL, 0, 10);

	assert_int_equal(kill(server, SIGSTOP), 0);
	assert_true(is_listed(dir));
	assert_true(is_listed(test_path(dir, "open")));
	assert_true(is_listed(test_path(dir, "top")));
	assert_false(is_listed(test_path(dir, "top/covered")));
	assert_false(is_listed(test_path(dir, "shut/inner")));

	assert_int_equal(kill(server, SIGKILL), 0);
	(void)child_wait(server);
	assert_int_equal(umount2(dir, MNT_DETACH), 0);
	test_rmdir(dir);
}

/* The list is cached for one mount namespace, so this stays in that of the first test. */
static void test_changes(void **state)
{
	char *dir, old[PATH_MAX];

	if (!has_own_mounts)
		skip();
	dir = test_mkdir();
	assert_int_equal(mkdir(test_path(dir, "old"), 0700), 0);
	assert_int_equal(mkdir(test_path(dir, "old/disk"), 0700), 0);
	assert_false(is_listed(test_path(dir, "old/disk")));
	mount_below(dir, "old/disk");
	assert_true(is_listed(test_path(dir, "old/disk")));
	snprintf(old, sizeof(old), "%s/old", dir);
	assert_int_equal(rename(old, test_path(dir, "new")), 0);
	assert_true(is_listed(test_path(dir, "new/disk")));
	assert_int_equal(umount(test_path(dir, "new/disk")), 0);
	assert_false(is_listed(test_path(dir, "new/disk")));
	test_rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_below_server),
					   cmocka_unit_test(test_changes)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
