/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * mount.mfs: the helper that mount(8) runs for "mount -t mfs mosix /mfs". mosix-mfs keeps the file
 * system mounted for as long as the node runs; this program binds that mount to one more directory.
 * With --again it renews the binds that have died (dead_mounts.h).
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "common/config/settings.h"
#include "common/version.h"
#include "common/word_list.h"
#include "mfsfuse/mount/dead_mounts.h"

#define FUSE_MAGIC 0x65735546

static const char usage[] = "usage: mount.mfs mosix DIRECTORY [-fnsv] [-o OPTIONS]\n";

struct request {
	const char *target;
	bool read_only;
	bool noexec;
	bool remount;
	bool fake;
	bool verbose;
};

static bool starts_with(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

/*
 * Applies one option; returns false if it is unknown. Ignores options that are meant for mount(8),
 * fstab or systemd.
 */
static bool take_option(struct request *rq, const char *s)
{
	static const char *const ignored[] = {
		"rw",       "defaults", "auto",   "noauto", "user",        "nouser",
		"users",    "_netdev",  "nofail", "nosuid", "nodev",       "async",
		"relatime", "exec",     "dev",    "suid",   "allow_other", NULL,
	};

	if (strcmp(s, "ro") == 0) {
		rq->read_only = true;
		return true;
	}
	if (strcmp(s, "noexec") == 0) {
		rq->noexec = true;
		return true;
	}
	if (strcmp(s, "remount") == 0) {
		rq->remount = true;
		return true;
	}
	if (!*s || starts_with(s, "x-") || starts_with(s, "comment="))
		return true;
	/* "mount -o remount" passes the options from /proc/mounts. */
	if (starts_with(s, "user_id=") || starts_with(s, "group_id=") ||
	    starts_with(s, "max_read="))
		return true;
	return word_list_has(ignored, s);
}

static int take_options(struct request *rq, char *list)
{
	char *s;

	while ((s = strsep(&list, ","))) {
		if (!take_option(rq, s)) {
			fprintf(stderr, "mount.mfs: unknown mount option '%s'\n", s);
			return -EINVAL;
		}
	}
	return 0;
}

static int check_source(void)
{
	struct statfs fs;

	if (statfs(CONF_MFS_MOUNT, &fs) < 0 && errno == ENOTCONN) {
		fprintf(stderr, "mount.mfs: the cluster file system has failed; "
				"restart mosixd to mount it again\n");
		return -ENOTCONN;
	}
	if (statfs(CONF_MFS_MOUNT, &fs) < 0 || fs.f_type != FUSE_MAGIC) {
		fprintf(stderr, "mount.mfs: the cluster file system is not there; "
				"is mosixd running? (systemctl start mosixd)\n");
		return -ENOENT;
	}
	return 0;
}

/* Sets the options, which a bind mount accepts only in a second call. */
static int set_flags(const struct request *rq)
{
	unsigned long flags = MS_REMOUNT | MS_BIND | MS_NOSUID | MS_NODEV;

	if (rq->read_only)
		flags |= MS_RDONLY;
	if (rq->noexec)
		flags |= MS_NOEXEC;
	return mount(NULL, rq->target, NULL, flags, NULL) < 0 ? -errno : 0;
}

static bool is_same_file(const char *a, const struct stat *b)
{
	struct stat st;

	return stat(a, &st) == 0 && st.st_dev == b->st_dev && st.st_ino == b->st_ino;
}

static bool is_mounted(const char *target)
{
	struct stat st;

	return stat(target, &st) == 0 &&
	       (is_same_file(CONF_MFS_HOME, &st) || is_same_file(CONF_MFS_MOUNT, &st));
}

static int check_target(const struct request *rq)
{
	const bool mounted = is_mounted(rq->target);

	if (rq->remount && !mounted)
		fprintf(stderr, "mount.mfs: the cluster file system is not mounted on %s\n",
			rq->target);
	else if (!rq->remount && mounted)
		fprintf(stderr, "mount.mfs: the cluster file system is already mounted on %s\n",
			rq->target);
	else
		return 0;
	return mounted ? -EBUSY : -EINVAL;
}

static int mount_target(const struct request *rq)
{
	int r = check_source();

	if (r == 0)
		r = check_target(rq);
	if (r < 0)
		return r;
	if (rq->fake)
		return 0;
	if (!rq->remount && mount(CONF_MFS_HOME, rq->target, NULL, MS_BIND, NULL) < 0) {
		r = -errno;
		fprintf(stderr, "mount.mfs: cannot mount on %s: %s\n", rq->target, strerror(-r));
		return r;
	}
	r = set_flags(rq);
	if (r < 0) {
		if (!rq->remount)
			umount2(rq->target, MNT_DETACH);
		fprintf(stderr, "mount.mfs: cannot set the options of %s: %s\n", rq->target,
			strerror(-r));
	} else if (rq->verbose) {
		printf("mount.mfs: the cluster file system is on %s\n", rq->target);
	}
	return r;
}

static void mount_again(const char *target, char *options)
{
	struct request rq = {.target = target, .verbose = true};

	if (take_options(&rq, options) == 0)
		mount_target(&rq);
}

int main(int argc, char **argv)
{
	struct request rq = {0};
	int c;

	version_exit_if_asked(argc, argv);
	if (argc == 2 && strcmp(argv[1], "--again") == 0) {
		mount_dead_each(mount_again);
		return 0;
	}

	/* mount(8) puts the options last; getopt() moves the operands behind them. */
	while ((c = getopt(argc, argv, "o:fnsvt:N:")) != -1) {
		if (c == 'o' && take_options(&rq, optarg) < 0)
			return 1;
		if (c == 'f')
			rq.fake = true;
		if (c == 'v')
			rq.verbose = true;
		if (c == '?') {
			fputs(usage, stderr);
			return 1;
		}
	}
	if (argc - optind != 2) {
		fputs(usage, stderr);
		return 1;
	}
	rq.target = argv[optind + 1];
	return mount_target(&rq) == 0 ? 0 : 32;
}
