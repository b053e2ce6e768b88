/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which of a node's mounts belong to a job's tree. */
#include <sys/stat.h>

#include "ckpt/files/later_mounts.h"
#include "common/array.h"
#include "common/files/mount_point.h"
#include "job/container/home_mounts.h"
#include "test/unit/harness.h"

static const char table[] = "22 27 0:21 / /proc rw,relatime shared:1 - proc proc rw\n"
			    "23 27 0:22 / /sys rw,relatime shared:2 - sysfs sysfs rw\n"
			    "24 27 0:6 / /dev rw,relatime shared:3 - devtmpfs devtmpfs rw,size=1k\n"
			    "25 24 0:23 / /dev/shm rw shared:4 - tmpfs tmpfs rw\n"
			    "26 27 0:24 / /run rw shared:5 - tmpfs tmpfs rw\n"
			    "30 27 0:29 / /running rw - ext4 /dev/sdd rw\n"
			    "27 1 254:0 / / rw,relatime shared:6 - ext4 /dev/vda rw\n"
			    "31 27 8:3 / /var rw - ext4 /dev/sda3 rw\n"
			    "32 31 8:4 / /var/lib/with\\040space rw master:7 - xfs /dev/sda4 rw\n"
			    "33 27 8:1 / /home rw shared:8 - ext4 /dev/sda1 rw\n"
			    "34 33 8:2 / /home rw shared:9 - ext4 /dev/sda2 rw\n"
			    "35 27 0:30 / /tmp rw - tmpfs tmpfs rw\n"
			    "36 27 0:31 / /mfs rw - fuse.mfs mosix rw\n"
			    "41 26 0:31 / /run/mosix/mfs rw - fuse.mfs mosix rw\n"
			    "37 27 0:32 / /net rw - autofs systemd-1 rw,fd=3\n"
			    "42 37 0:40 / /net/host rw - nfs4 host:/ rw\n"
			    "43 42 0:41 / /net/host/deep rw - nfs4 host:/deep rw\n"
			    "38 27 0:33 / /home/user/remote rw - fuse.sshfs host:/ rw\n"
			    "39 27 8:5 /deep/file /etc/resolv.conf rw - ext4 /dev/vda rw\n"
			    "40 27 8:6 / /gone//deleted rw - ext4 /dev/vda rw\n";

static void test_parse(void **state)
{
	static const char *const want[] = {"/etc/resolv.conf",   "/home", "/home/user/remote",
					   "/running",           "/tmp",  "/var",
					   "/var/lib/with space"};
	struct mounts m, mfs;

	assert_int_equal(mounts_parse(&m, &mfs, table, NULL), 0);
	assert_int_equal(mfs.count, 1);
	assert_string_equal(mfs.points[0], "/mfs");
	mounts_done(&mfs);
	assert_int_equal(m.count, ARRAY_SIZE(want));
	for (size_t i = 0; i < m.count; i++)
		assert_string_equal(m.points[i], want[i]);
	mounts_done(&m);
}

static bool not_home(const struct mount_table *all, const struct mountinfo *m)
{
	return m->id != 33 && m->id != 34;
}

static void test_hidden(void **state)
{
	struct mounts m, mfs;

	assert_int_equal(mounts_parse(&m, &mfs, table, not_home), 0);
	mounts_done(&mfs);
	assert_int_equal(m.count, 6);
	assert_string_equal(m.points[1], "/home/user/remote");
	mounts_done(&m);
}

static void test_malformed_lines(void **state)
{
	static const char *const bad[] = {"x\n", "1 2 3\n", "1 2 3 4 - x y z\n", "- - -\n"};
	struct mounts m = {0}, mfs = {0};

	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_int_equal(mounts_parse(&m, &mfs, bad[i], NULL), -EINVAL);
	assert_null(m.points);
	assert_int_equal(mounts_parse(&m, &mfs, "", NULL), 0);
	mounts_done(&m);
}

static void test_too_many(void **state)
{
	char *text = NULL;
	size_t len = 0;
	FILE *f = open_memstream(&text, &len);
	struct mounts m = {0}, mfs = {0};

	assert_non_null(f);
	for (int i = 0; i <= MOUNTS_MAX; i++)
		fprintf(f, "%d 1 8:1 / /mnt/%d rw - ext4 /dev/sda rw\n", i + 2, i);
	fclose(f);
	assert_int_equal(mounts_parse(&m, &mfs, text, NULL), -ENOSPC);
	assert_null(m.points);
	free(text);
}

static void test_valid(void **state)
{
	static const char *const good[] = {"/home", "/a/b/c", "/.hidden", "/a..b", "/device"};
	static const char *const bad[] = {"",        "/",    "home",     "/home/",   "/a//b",
					  "/a/../b", "/..",  "/a/.",     "/proc",    "/proc/x",
					  "/sys/fs", "/dev", "/dev/pts", "/run/user"};

	for (size_t i = 0; i < ARRAY_SIZE(good); i++)
		assert_true(mount_point_is_valid(good[i]));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++)
		assert_false(mount_point_is_valid(bad[i]));
}

static void test_this_machine(void **state)
{
	struct mounts m, mfs;

	assert_int_equal(mounts_home(&m, &mfs), 0);
	mounts_done(&mfs);
	for (size_t i = 0; i < m.count; i++) {
		assert_true(mount_point_is_valid(m.points[i]));
		if (i)
			assert_true(strcmp(m.points[i - 1], m.points[i]) < 0);
	}
	mounts_done(&m);
}

static void test_automount_in_place(void **state)
{
	struct mounts m, mfs;

	assert_int_equal(mounts_parse(&m, &mfs,
				      "2 1 0:2 / /data rw - autofs systemd-1 rw\n"
				      "3 1 8:1 / /data-2 rw - ext4 /dev/sda1 rw\n"
				      "4 2 0:3 / /data rw - nfs4 host:/ rw\n"
				      "5 4 0:4 / /data/deep rw - nfs4 host:/deep rw\n",
				      NULL),
			 0);
	assert_int_equal(m.count, 2);
	assert_string_equal(m.points[0], "/data");
	assert_string_equal(m.points[1], "/data-2");
	mounts_done(&m);
}

#define ROOT "1 0 8:0 / / rw - ext4 /dev/sda rw\n"
#define DISK(id, device, tags) #id " 1 8:" #device " / /data rw " tags "- ext4 /dev/sdb rw\n"
#define TRIGGER(id, tags) #id " 1 0:9 / /data rw " tags "- autofs systemd-1 rw\n"
#define PROC(device) ROOT "2 1 0:" #device " / /proc rw - proc proc rw\n"
#define LATER "shared:5 master:2 "

static void test_differences(void **state)
{
	static const struct {
		const char *home, *job;
		unsigned int want;
	} cases[] = {
		{ROOT DISK(2, 1, "master:2 "), ROOT DISK(7, 1, ""), 0},
		{ROOT DISK(2, 1, "master:2 "), ROOT DISK(7, 1, LATER), 0},
		{ROOT DISK(2, 1, "master:2 "), ROOT, LATER_MOUNTS_MISSING},
		{ROOT DISK(2, 2, ""), ROOT DISK(7, 1, ""), LATER_MOUNTS_MISSING},
		{ROOT DISK(2, 2, ""), ROOT DISK(7, 1, LATER),
		 LATER_MOUNTS_MISSING | LATER_MOUNTS_STALE},
		{ROOT, ROOT DISK(7, 1, LATER), LATER_MOUNTS_STALE},
		{ROOT, ROOT DISK(7, 1, ""), 0},
		{ROOT "2 1 8:1 / /data ro - ext4 /dev/sdb rw\n", ROOT DISK(7, 1, LATER),
		 LATER_MOUNTS_MISSING | LATER_MOUNTS_STALE},
		{ROOT TRIGGER(2, ""), ROOT, LATER_MOUNTS_MISSING},
		/* The automounter has unmounted what the job has. */
		{ROOT TRIGGER(2, ""), ROOT DISK(7, 1, ""), 0},
		{ROOT TRIGGER(2, ""), ROOT DISK(7, 1, LATER), 0},
		{ROOT "2 1 0:2 / /run/user/5 rw - tmpfs tmpfs rw\n", ROOT, 0},
		{ROOT "2 1 0:2 / /chroot/proc rw - proc proc rw\n", ROOT, LATER_MOUNTS_MISSING},
		{ROOT "2 1 0:2 / /chroot/proc rw - proc proc rw\n",
		 ROOT "7 1 0:8 / /chroot/proc ro " LATER "- tmpfs mosix-cover rw\n", 0},
		{ROOT "2 1 0:2 /version /secret rw - proc proc rw\n",
		 ROOT "7 1 0:5 /null /secret rw " LATER "- devtmpfs udev rw\n", 0},
		{ROOT "2 1 0:2 / /mfs rw - fuse.mfs mosix rw\n", ROOT, 0},
		{PROC(4) "3 2 0:6 / /proc/acpi rw - tmpfs tmpfs rw\n", PROC(5),
		 LATER_MOUNTS_MISSING},
		{PROC(4) "3 2 0:4 /version /proc/cmdline rw - proc proc rw\n", PROC(5),
		 LATER_MOUNTS_MISSING},
		{PROC(4), ROOT, 0},
		{ROOT "2 1 0:6 / /run/scratch rw - tmpfs tmpfs rw\n",
		 ROOT "5 1 8:0 /var/spool/job /run/scratch rw - ext4 /dev/sda rw\n", 0},
		{ROOT "2 1 0:6 / /run/lock/a rw - tmpfs tmpfs rw\n",
		 ROOT "5 1 8:0 /run/lock /run/lock rw - ext4 /dev/sda rw\n", LATER_MOUNTS_MISSING},
		{PROC(4) "3 2 0:4 /sys /proc/sys ro - proc proc rw\n", PROC(5), 0},
		{PROC(4) "3 2 0:6 / /proc/12 rw - tmpfs tmpfs rw\n", PROC(5), 0},
		{PROC(4) "3 2 0:6 / /proc/fs/nfsd rw - nfsd nfsd rw\n", PROC(5), 0},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		struct mount_table home, job;

		assert_int_equal(mount_table_parse(&home, strdup(cases[i].home)), 0);
		assert_int_equal(mount_table_parse(&job, strdup(cases[i].job)), 0);
		if (later_mounts_compare(&home, &job) != cases[i].want)
			fail_msg("case %zu", i);
		mount_table_done(&home);
		mount_table_done(&job);
	}
}

static void test_files_on_later_mounts(void **state)
{
	static const char text[] = ROOT "2 1 8:1 / /srv rw - ext4 /dev/sdb rw\n"
					"3 2 0:26 / /srv/a rw shared:1 - tmpfs tmpfs rw\n"
					"4 3 8:1 /x /srv/a/b rw shared:2 - ext4 /dev/sdb rw\n";
	struct mount_table job;

	assert_int_equal(mount_table_parse(&job, strdup(text)), 0);
	assert_int_equal(later_mounts_holder(&job, 4), 2);
	assert_int_equal(later_mounts_holder(&job, 2), 2);
	assert_int_equal(later_mounts_holder(&job, 9), 9);
	assert_int_equal(later_mounts_watched(&job, "inotify wd:1 ino:2 sdev:1a mask:2")->id, 3);
	assert_null(later_mounts_watched(&job, "inotify wd:1 ino:2 sdev:800001 mask:2"));
	mount_table_done(&job);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_parse),
		cmocka_unit_test(test_hidden),
		cmocka_unit_test(test_malformed_lines),
		cmocka_unit_test(test_too_many),
		cmocka_unit_test(test_valid),
		cmocka_unit_test(test_this_machine),
		cmocka_unit_test(test_automount_in_place),
		cmocka_unit_test(test_differences),
		cmocka_unit_test(test_files_on_later_mounts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
