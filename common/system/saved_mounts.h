/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the mounts of a saved job that a restore must do without (ckpt/criu/gone_mounts.h). */
#ifndef MOSIX_COMMON_SYSTEM_SAVED_MOUNTS_H
#define MOSIX_COMMON_SYSTEM_SAVED_MOUNTS_H

#include "proto/mosix.pb-c.h"

/* Moves the mount points that do not exist to the front of home_mounts, and counts them. */
size_t saved_mounts_find_missing(Mosix__JobSpec *saved);

#endif
