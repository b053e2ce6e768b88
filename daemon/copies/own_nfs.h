/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a job that starts away from home use that node's own mount of an NFS export which home has
 * too (doc/files.md). Only mountinfo is read, so no server of NFS can block mosixd.
 */
#ifndef MOSIX_DAEMON_COPIES_OWN_NFS_H
#define MOSIX_DAEMON_COPIES_OWN_NFS_H

#include "common/system/mountinfo.h"
#include "proto/mosix.pb-c.h"

/* At home: lists @point in the spec if it is a mount that qualifies. Returns 0 or -ENOMEM. */
int own_nfs_offer(Mosix__JobSpec *spec, const struct mount_table *mounts, const char *point);
void own_nfs_clear(Mosix__JobSpec *spec);
/* True if the job may reach @path without /mfs on another node. */
bool own_nfs_covers(const Mosix__JobSpec *spec, const char *path);
/* True if @mounts has the same export at the same place, with the same rights. */
bool own_nfs_matches(const struct mount_table *mounts, const Mosix__NfsMount *offer);

#endif
