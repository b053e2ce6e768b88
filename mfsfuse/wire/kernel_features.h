/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells which FUSE features work in the running kernel, where only its version can tell. */
#ifndef MOSIX_MFSFUSE_WIRE_KERNEL_FEATURES_H
#define MOSIX_MFSFUSE_WIRE_KERNEL_FEATURES_H

#include <stdbool.h>
#include <stdint.h>

/* 6.12.57 is 6012057. */
#define KERNEL(major, minor, patch) ((major) * 1000000u + (minor) * 1000u + (patch))

/* Returns the running kernel's version, or 0 if it cannot be read. */
uint32_t kernel_number(void);

/* Returns true if FUSE_NOTIFY_RESEND exists and has no use-after-free (CVE-2026-64265). */
bool kernel_resends(uint32_t number);
/* Returns true if FUSE_EXPIRE_ONLY also works for negative entries. */
bool kernel_expires_absence(uint32_t number);
/* Returns true if a cached symbolic link is not cut to the size in its attributes. */
bool kernel_keeps_whole_links(uint32_t number);

#endif
