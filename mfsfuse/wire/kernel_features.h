/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tells which features of the running kernel work. No probe shows whether a bug of FUSE is fixed,
 * so there the version decides. Ubuntu and RHEL keep its patch level at 0: their kernels count as
 * unfixed, unless [files] kernel_fixes says otherwise.
 */
#ifndef MOSIX_MFSFUSE_WIRE_KERNEL_FEATURES_H
#define MOSIX_MFSFUSE_WIRE_KERNEL_FEATURES_H

#include <stdint.h>

/* 6.12.57 is 6012057. */
#define KERNEL(major, minor, patch) ((major) * 1000000u + (minor) * 1000u + (patch))

struct kernel {
	uint32_t number; /* 0: unknown */
	bool has_fixes;  /* the administrator says so */
};

struct kernel kernel_running(void);

/* Returns true if FUSE_NOTIFY_RESEND exists and has no use-after-free (CVE-2026-64265). */
bool kernel_resends(struct kernel k);
/* Returns true if FUSE_EXPIRE_ONLY also works for negative entries. */
bool kernel_expires_absence(struct kernel k);
/* Returns true if a cached symbolic link is not cut to the size in its attributes. */
bool kernel_keeps_whole_links(struct kernel k);

/* Probes whether a change gives a file a new time once the last one has been read (Linux 6.13). */
bool kernel_has_fine_times(void);

#endif
