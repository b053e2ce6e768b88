/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the kernel versions in which FUSE bugs appeared and were fixed. See kernel_features.h. */
#include "mfsfuse/wire/kernel_features.h"

#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/clock.h"
#include "common/fail_point.h"
#include "common/fd.h"
#include "common/mfs/kernel_fixes.h"

#define PROBES_MAX 100

struct kernel kernel_running(void)
{
	struct kernel k = {.has_fixes = access(KERNEL_FIXES_MARK, F_OK) == 0};
	unsigned int major, minor, patch = 0;
	struct utsname u;

	if (uname(&u) == 0 && sscanf(u.release, "%u.%u.%u", &major, &minor, &patch) >= 2)
		k.number = TEST_NUMBER("mfs/kernel", KERNEL(major, minor, patch));
	return k;
}

/* True if the kernel has a bug that the releases from @first to @last have. */
static bool has_bug(struct kernel k, uint32_t first, uint32_t last)
{
	return !k.has_fixes && k.number >= first && k.number <= last;
}

bool kernel_resends(struct kernel k)
{
	return k.number >= KERNEL(6, 9, 0) && !has_bug(k, KERNEL(6, 9, 0), KERNEL(6, 12, 95)) &&
	       !has_bug(k, KERNEL(6, 13, 0), KERNEL(6, 18, 38)) &&
	       !has_bug(k, KERNEL(6, 19, 0), KERNEL(7, 1, 3));
}

bool kernel_expires_absence(struct kernel k)
{
	return !has_bug(k, KERNEL(6, 19, 0), KERNEL(7, 1, 3));
}

bool kernel_keeps_whole_links(struct kernel k)
{
	return !has_bug(k, 0, KERNEL(6, 12, 19)) && !has_bug(k, KERNEL(6, 13, 0), KERNEL(6, 13, 7));
}

static bool change_file(int fd, struct timespec *ret_time)
{
	struct stat st;

	if (write(fd, "", 1) != 1 || fstat(fd, &st) < 0)
		return false;
	*ret_time = st.st_ctim;
	return true;
}

/* tmpfs got such times along with ext4, XFS and btrfs. Without them, only a tick moves a time. */
bool kernel_has_fine_times(void)
{
	_cleanup_fd_ int fd = memfd_create("mosix-times", MFD_CLOEXEC);

	for (int i = 0; i < PROBES_MAX; i++) {
		const int64_t tick = clock_read_nsec(CLOCK_REALTIME_COARSE);
		struct timespec first, second;

		if (!change_file(fd, &first) || !change_file(fd, &second))
			return false;
		if (clock_read_nsec(CLOCK_REALTIME_COARSE) == tick)
			return first.tv_nsec != second.tv_nsec;
	}
	return false;
}
