/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the kernel versions in which FUSE bugs appeared and were fixed. See kernel_features.h. */
#include "mfsfuse/wire/kernel_features.h"

#include <stdio.h>
#include <sys/utsname.h>

#include "common/fail_point.h"

uint32_t kernel_number(void)
{
	unsigned int major, minor, patch = 0;
	struct utsname u;

	if (uname(&u) < 0 || sscanf(u.release, "%u.%u.%u", &major, &minor, &patch) < 2)
		return 0;
	return TEST_NUMBER("mfs/kernel", KERNEL(major, minor, patch));
}

static bool is_between(uint32_t number, uint32_t first, uint32_t last)
{
	return number >= first && number <= last;
}

bool kernel_resends(uint32_t number)
{
	return number > KERNEL(6, 12, 95) && /* added in 6.9, with the bug */
	       !is_between(number, KERNEL(6, 13, 0), KERNEL(6, 18, 38)) &&
	       !is_between(number, KERNEL(6, 19, 0), KERNEL(7, 1, 3));
}

bool kernel_expires_absence(uint32_t number)
{
	return !is_between(number, KERNEL(6, 19, 0), KERNEL(7, 1, 3));
}

bool kernel_keeps_whole_links(uint32_t number)
{
	return number >= KERNEL(6, 12, 20) &&
	       !is_between(number, KERNEL(6, 13, 0), KERNEL(6, 13, 7));
}
