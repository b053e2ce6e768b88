/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and sets the offsets of time namespaces; see time_namespace.h. */
#include "common/system/time_namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/fd.h"

#define NSEC INT64_C(1000000000)

static int64_t shift(int64_t t, int64_t from, int64_t to)
{
	return (int64_t)((uint64_t)t - (uint64_t)from + (uint64_t)to);
}

struct clock_times clock_times_shift(struct clock_times t, struct clock_times from,
				     struct clock_times to)
{
	return (struct clock_times){shift(t.monotonic_ns, from.monotonic_ns, to.monotonic_ns),
				    shift(t.boottime_ns, from.boottime_ns, to.boottime_ns)};
}

struct clock_times clock_times_max(struct clock_times a, struct clock_times b)
{
	return (struct clock_times){MAX(a.monotonic_ns, b.monotonic_ns),
				    MAX(a.boottime_ns, b.boottime_ns)};
}

int time_offsets_read(const char *path, struct clock_times *ret)
{
	_cleanup_free_ char *text = NULL;
	int64_t sec[2], nsec[2];
	const int r = file_read_at(AT_FDCWD, path, 256, &text, NULL);

	if (r < 0)
		return r;
	/* NOLINTNEXTLINE(cert-err34-c): the kernel or time_offsets_write() wrote these numbers */
	if (sscanf(text, "monotonic %" SCNd64 " %" SCNd64 " boottime %" SCNd64 " %" SCNd64, &sec[0],
		   &nsec[0], &sec[1], &nsec[1]) != 4)
		return -EBADMSG;
	*ret = (struct clock_times){sec[0] * NSEC + nsec[0], sec[1] * NSEC + nsec[1]};
	return 0;
}

/* The nanoseconds must not be negative. */
static int write_offset(int fd, const char *clock, int64_t ns)
{
	const int64_t rest = (ns % NSEC + NSEC) % NSEC, sec = ns / NSEC - (ns % NSEC < 0);
	char line[64];

	snprintf(line, sizeof(line), "%s %" PRId64 " %" PRId64 "\n", clock, sec, rest);
	return fd_write_full(fd, line, strlen(line));
}

int time_offsets_write(const char *path, int open_flags, struct clock_times offsets)
{
	_cleanup_fd_ int fd = open(path, O_WRONLY | O_CLOEXEC | open_flags, 0600);
	const int r = fd < 0 ? -errno : write_offset(fd, "monotonic", offsets.monotonic_ns);

	return r < 0 ? r : write_offset(fd, "boottime", offsets.boottime_ns);
}

int time_namespace_enter_new(struct clock_times offsets)
{
	_cleanup_fd_ int namespace = -1;
	const int r = unshare(CLONE_NEWTIME) < 0 ? -errno
						 : time_offsets_write(OWN_TIME_OFFSETS, 0, offsets);

	if (r < 0)
		return r;
	namespace = open("/proc/self/ns/time_for_children", O_RDONLY | O_CLOEXEC);
	return namespace < 0 || setns(namespace, CLONE_NEWTIME) < 0 ? -errno : 0;
}
