/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A process of its own, mosix-closer, makes the last close of each fanotify group that reports
 * changes. Such a close waits, beyond the reach of SIGKILL, for the calls that a gate (gate.h)
 * holds on the group's file systems. If mosix-mfsd waited there during its exit or exec, nobody
 * would answer those calls, and the gate would never be closed.
 *
 * The process ends when mosix-mfsd exits or executes its successor. If it is killed, mosix-mfsd
 * closes the groups itself.
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_GROUP_CLOSER_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_GROUP_CLOSER_H

/* Call this once, before the first gate and group. Returns 0 or a negative errno. */
int group_closer_start(void);
/* Gives mosix-closer a copy of *@fan. The pointer identifies that copy, so it must not change. */
void group_closer_add(const int *fan);
/* Closes *@fan, which may be -1, and tells mosix-closer to close its copy. */
void group_closer_close(int *fan);

#endif
