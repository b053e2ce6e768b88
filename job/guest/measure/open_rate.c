/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Counts a job's opens with fanotify; see open_rate.h. The job has its own mounts, so marks on them
 * report no other process's opens.
 */
#include "job/guest/measure/open_rate.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/fanotify.h>
#include <unistd.h>
#include <linux/openat2.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fd.h"
#include "common/files/mount_point.h"
#include "common/system/proc.h"

#define HALF_MS 500
#define READ_MS 50 /* the kernel queues 16384 events */

struct counter {
	int fan;
	void *seen;     /* tsearch() tree of the file handles seen so far */
	uint32_t fresh; /* files first seen in the current interval */
};

static int mark_directory(int fan, int fd)
{
	return fanotify_mark(fan, FAN_MARK_ADD | FAN_MARK_MOUNT, FAN_OPEN | FAN_ONDIR, fd, ".");
}

/*
 * Looks the mount up as the job's user. A mark needs the right to read the directory, which only
 * root may have (a /home of mode 711), or only the user (a file server that squashes root).
 */
static void mark_mount(int fan, int root, const char *point, const struct file_user *user)
{
	_cleanup_fd_ int fd = file_user_become(user);

	if (fd == 0)
		fd = open_resolved(root, point, O_PATH | O_DIRECTORY,
				   RESOLVE_IN_ROOT | RESOLVE_NO_SYMLINKS);
	if (fd >= 0 && mark_directory(fan, fd) < 0 && file_user_become_root() == 0)
		mark_directory(fan, fd);
}

/*
 * Marks the mounts with the home node's files. Skips those of mosix-mfs, which counts its own
 * requests, and /proc and the like, which each node has. Also skips automounters: a mark would
 * start them.
 */
static int mark_mounts(int fan, pid_t init, const struct file_user *user)
{
	_cleanup_file_ FILE *mounts = NULL;
	_cleanup_fd_ int root = -1;
	const struct mntent *m;

	root = open(proc_path(init, "root").s, O_PATH | O_CLOEXEC);
	mounts = root < 0 ? NULL : fopen(proc_path(init, "mounts").s, "re");
	if (!mounts)
		return -errno;
	while ((m = getmntent(mounts))) {
		if (strcmp(m->mnt_type, MOUNT_TYPE_MFS) != 0 &&
		    strcmp(m->mnt_type, MOUNT_TYPE_AUTOFS) != 0 &&
		    (strcmp(m->mnt_dir, "/") == 0 || mount_point_is_valid(m->mnt_dir)))
			mark_mount(fan, root, m->mnt_dir, user);
	}
	return 0;
}

static int by_record(const void *first, const void *second)
{
	const struct fanotify_event_info_header *a = first, *b = second;

	return a->len != b->len ? a->len - b->len : memcmp(a, b, a->len);
}

static void count_file(struct counter *c, const struct fanotify_event_info_header *record)
{
	void *copy = tfind(record, &c->seen, by_record) ? NULL : malloc(record->len);

	if (copy && tsearch(memcpy(copy, record, record->len), &c->seen, by_record))
		c->fresh++;
	else
		free(copy);
}

/* Reads all queued events. Copies each header, because events are aligned to only four bytes. */
static void count_events(struct counter *c)
{
	alignas(8) uint8_t events[16384];
	struct fanotify_event_metadata head;
	ssize_t n;

	while ((n = read(c->fan, events, sizeof(events))) > 0) {
		for (size_t at = 0; at < (size_t)n; at += head.event_len) {
			memcpy(&head, events + at, sizeof(head));
			if (head.event_len > head.metadata_len)
				count_file(c, (const void *)(events + at + head.metadata_len));
		}
	}
}

/* Counts first opens for half a second. Returns the milliseconds that actually passed. */
static int64_t count_half(struct counter *c)
{
	const int64_t begin = clock_ms();

	c->fresh = 0;
	do {
		usleep(READ_MS * 1000);
		count_events(c);
	} while (clock_ms() - begin < HALF_MS);
	return clock_ms() - begin;
}

int open_rate_measure(pid_t init, const struct file_user *user, uint32_t *ret)
{
	_cleanup_fd_ int fan = fanotify_init(FAN_REPORT_FID | FAN_NONBLOCK | FAN_CLOEXEC, O_RDONLY);
	const int r = fan < 0 ? -errno : mark_mounts(fan, init, user);
	struct counter c = {.fan = fan};
	int64_t ms;

	if (r < 0)
		return r;
	count_half(&c);
	ms = count_half(&c);
	*ret = (uint32_t)(c.fresh * INT64_C(1000) / ms);
	tdestroy(c.seen, free);
	return 0;
}
