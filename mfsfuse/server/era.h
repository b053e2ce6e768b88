/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets clients detect that a power cut may have lost their changes to this node's files. An era has
 * a number. It lasts across restarts of mosix-mfsd and reboots, until the node goes down without
 * flushing its disks. A client that sees a new number fails the next fsync() of the files that it
 * changed last (mfsfuse/client/inodes/unsynced.h).
 */
#ifndef MOSIX_MFSFUSE_SERVER_ERA_H
#define MOSIX_MFSFUSE_SERVER_ERA_H

/*
 * Sets server.era, and makes SIGTERM flush the disks before the process exits. Call this before any
 * thread exists and before serving anything. Returns 0 or a negative errno.
 */
int era_start(void);
/*
 * With @ends, stops serving other nodes and flushes their changes to disk, because the node is
 * shutting down. Without @ends, resumes the service.
 */
void era_end(bool ends);

#endif
