/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the version of the running kernel, for behaviour that cannot be probed. */
#ifndef MOSIX_COMMON_SYSTEM_KERNEL_VERSION_H
#define MOSIX_COMMON_SYSTEM_KERNEL_VERSION_H

#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>

static inline bool kernel_is_at_least(unsigned int major, unsigned int minor, unsigned int patch)
{
	struct utsname u;
	char wanted[40];

	snprintf(wanted, sizeof(wanted), "%u.%u.%u", major, minor, patch);
	return uname(&u) == 0 && strverscmp(u.release, wanted) >= 0;
}

#endif
