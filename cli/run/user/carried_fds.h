/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which inherited descriptors the deputy of a new child holds for it (doc/carried.md). */
#ifndef MOSIX_CLI_RUN_USER_CARRIED_FDS_H
#define MOSIX_CLI_RUN_USER_CARRIED_FDS_H

#include "job/link/lane.h"

/* Returns 0 if @fd must reach the job in another way. Ask first in rising order; the answers then
 * stay. */
enum carried_mode carried_fd_mode(int fd);

#endif
