/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which changes of this node's files a power cut may have taken. An era has a number. It lasts over
 * restarts and reboots, until the node ends without having written everything to its disks. A
 * client that finds another number than before lets the next fsync() of what it had changed last
 * fail (mfsfuse/client/unsynced.h).
 */
#ifndef MOSIX_MFSFUSE_SERVER_ERA_H
#define MOSIX_MFSFUSE_SERVER_ERA_H

#include <stdbool.h>

/* Finds srv.era, and has SIGTERM end this process in order. Before there are threads and anything
 * is served. 0 or a negative errno. */
int era_start(void);
/* The node ends: other nodes are served no more, and what they have changed goes to disk. Or it
 * goes on after all. */
void era_end(bool ends);

#endif
