/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the running kernel's FUSE can do, as far as only its version tells. */
#ifndef MOSIX_MFSFUSE_CLIENT_KERNEL_FEATURES_H
#define MOSIX_MFSFUSE_CLIENT_KERNEL_FEATURES_H

#include <stdbool.h>
#include <stdint.h>

/* 6.12.57 is 6012057. */
#define KERNEL(major, minor, patch) ((major) * 1000000u + (minor) * 1000u + (patch))

/* Of the running kernel; 0 = it cannot be read. */
uint32_t kernel_number(void);

/* FUSE_NOTIFY_RESEND is there, and does not use memory that is freed (CVE-2026-64265). */
bool kernel_resends(uint32_t number);
/* FUSE_EXPIRE_ONLY also works for names that are not there. */
bool kernel_expires_absence(uint32_t number);

#endif
