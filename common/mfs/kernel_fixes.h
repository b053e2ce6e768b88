/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Names the file by which mosixd passes on [files] kernel_fixes, before mosix-mfs mounts. */
#ifndef MOSIX_COMMON_MFS_KERNEL_FIXES_H
#define MOSIX_COMMON_MFS_KERNEL_FIXES_H

#include "common/config/settings.h"

/* Exists while the setting is on. */
#define KERNEL_FIXES_MARK CONF_RUN "/kernel-fixes"

#endif
