/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and sets the capabilities of the calling thread. */
#ifndef MOSIX_COMMON_RIGHTS_CAPABILITIES_H
#define MOSIX_COMMON_RIGHTS_CAPABILITIES_H

#include <errno.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

struct capabilities {
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
};

/* @call is SYS_capget or SYS_capset. Returns 0 or a negative errno, and leaves errno set. */
static inline int capabilities_call(long call, struct capabilities *c)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};

	return syscall(call, &header, c->sets) < 0 ? -errno : 0;
}

/* Drops all but those in @keep, of which root may lack some in a container. Returns the same. */
static inline int capabilities_keep(uint64_t keep)
{
	struct capabilities c;
	const int r = capabilities_call(SYS_capget, &c);

	if (r < 0)
		return r;
	for (size_t i = 0; i < _LINUX_CAPABILITY_U32S_3; i++) {
		const uint32_t kept = c.sets[i].permitted & (uint32_t)(keep >> 32 * i);

		c.sets[i] = (struct __user_cap_data_struct){.effective = kept, .permitted = kept};
	}
	return capabilities_call(SYS_capset, &c);
}

#endif
