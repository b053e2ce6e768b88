/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where a job has the tmpfs whose files move with it. */
#ifndef MOSIX_COMMON_FILES_OWN_SHM_H
#define MOSIX_COMMON_FILES_OWN_SHM_H

#define OWN_SHM_USUAL "/dev/shm"
/* A job that has the /dev/shm of its home has its own here. */
#define OWN_SHM_IN_FAMILY "/run/mosix/tmp"

#endif
