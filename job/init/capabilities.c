/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Limits the capabilities that a job of root has in its user namespace; runs in mosix-init. The job
 * keeps those for working with files and processes. Without the others it cannot change its mounts,
 * and so cannot remove the ones that protect the node's settings in /proc.
 */
#include <errno.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <linux/capability.h>

#include "job/init/init.h"

#define BIT(cap) (1ULL << (cap))

static const uint64_t allowed_caps =
	BIT(CAP_CHOWN) | BIT(CAP_DAC_OVERRIDE) | BIT(CAP_DAC_READ_SEARCH) | BIT(CAP_FOWNER) |
	BIT(CAP_FSETID) | BIT(CAP_KILL) | BIT(CAP_SETGID) | BIT(CAP_SETUID) | BIT(CAP_SETPCAP) |
	BIT(CAP_IPC_LOCK) | BIT(CAP_IPC_OWNER) | BIT(CAP_SYS_CHROOT) | BIT(CAP_SYS_PTRACE) |
	BIT(CAP_SYS_NICE) | BIT(CAP_SYS_RESOURCE) | BIT(CAP_LEASE) | BIT(CAP_SETFCAP);

int init_bound_capabilities(void)
{
	for (unsigned long cap = 0; cap < 64; cap++)
		if (!(allowed_caps & BIT(cap)) && prctl(PR_CAPBSET_DROP, cap, 0, 0, 0) < 0)
			return errno == EINVAL ? 0 : -errno; /* the kernel knows no further ones */
	return 0;
}

int init_drop_capabilities(uint64_t except)
{
	struct __user_cap_header_struct h = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct d[2] = {0};

	for (int i = 0; i < 2; i++)
		d[i].permitted = d[i].effective = (uint32_t)((allowed_caps | except) >> (32 * i));
	return syscall(SYS_capset, &h, d) < 0 ? -errno : 0;
}
