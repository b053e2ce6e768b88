/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The two halves of mosix-mfs-inotify: see replay.h. */
#ifndef MOSIX_MFSFUSE_CLIENT_INOTIFY_HELPER_H
#define MOSIX_MFSFUSE_CLIENT_INOTIFY_HELPER_H

#include "mfsfuse/client/inotify/replay.h"

/* Looks at the programs of jobs (of everybody, if there are no jobs on this node) and sends @sock
 * what they have begun to watch on the file system at @mountpoint, and what they watch no more. 0;
 * negative: nobody hears. */
int inotify_scan(const char *mountpoint, int sock);

/* Makes the change there once more. */
void inotify_replay(const char *mountpoint, const struct change *c);

#endif
