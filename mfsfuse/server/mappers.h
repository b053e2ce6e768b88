/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds out whether programs really have a file mapped, which only their own node can see. */
#ifndef MOSIX_MFSFUSE_SERVER_MAPPERS_H
#define MOSIX_MFSFUSE_SERVER_MAPPERS_H

#include "mfsfuse/server/server.h"

/* True if a program on another node than that of @asker shares memory through the file @fd.
 * With @asker NULL and @fd -1, this node asks.
 * Waits up to two seconds; a client that does not answer counts as one without a mapping. */
bool mappers_exist(const struct session *asker, const struct mfs_fh *node, int fd);

#endif
