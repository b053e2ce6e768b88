/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Raises and checks the limits that the kernel sets on the daemon (kernel_limits.h). */
#include "daemon/base/kernel_limits.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/fd.h"
#include "common/log.h"
#include "common/number.h"
#include "common/system/kernel_file.h"

/* All of root's processes share these limits, and both are 128 by default. */
#define INOTIFY_INSTANCES "/proc/sys/fs/inotify/max_user_instances"
#define FANOTIFY_GROUPS "/proc/sys/fs/fanotify/max_user_groups"
#define WATCHERS_WANTED 32768ul
#define SPARE_DESCRIPTORS 128u /* for links, moves and mosixctl */

/* Raises the soft limit to the hard limit: the daemon holds several descriptors per job. */
static void raise_descriptors(void)
{
	struct rlimit l;

	if (getrlimit(RLIMIT_NOFILE, &l) < 0)
		return;
	l.rlim_cur = l.rlim_max;
	(void)setrlimit(RLIMIT_NOFILE, &l);
}

static void raise_watchers(const char *path, const char *needed_by)
{
	char text[32];
	uint64_t limit;
	int r;

	r = file_read_number(AT_FDCWD, path, 10, &limit);
	if (r >= 0 && limit >= WATCHERS_WANTED)
		return;
	snprintf(text, sizeof(text), "%lu\n", WATCHERS_WANTED);
	if (r >= 0)
		r = file_write_at(AT_FDCWD, path, text);
	if (r < 0)
		log_warn("Cannot raise %s, of which %s needs one: %s", path, needed_by,
			 strerror(-r));
}

void kernel_limits_raise(void)
{
	raise_descriptors();
	raise_watchers(INOTIFY_INSTANCES, "each job");
	raise_watchers(FANOTIFY_GROUPS, "each node that watches files here");
}

/* The size of /proc/self/fd is the number of open descriptors. */
int kernel_limits_check(const char *node, unsigned int promised, struct err *e)
{
	struct rlimit l;
	struct stat st;
	uint64_t max;
	char text[128];

	if (getrlimit(RLIMIT_NOFILE, &l) == 0 && stat("/proc/self/fd", &st) == 0 &&
	    (rlim_t)st.st_size + promised + SPARE_DESCRIPTORS > l.rlim_cur)
		return err_set(e, -EAGAIN,
			       "mosixd on %s is near its limit of %lu open files; raise "
			       "LimitNOFILE of mosixd.service",
			       node, l.rlim_cur);
	if (file_read_number(AT_FDCWD, "/proc/sys/kernel/threads-max", 10, &max) >= 0 &&
	    kernel_file_read("/proc", "loadavg", text, sizeof(text)) &&
	    number_after(text, "/", 10) > max - max / 10)
		return err_set(e, -EAGAIN,
			       "%s is near its limit of %lu threads; raise kernel.threads-max",
			       node, max);
	return 0;
}
