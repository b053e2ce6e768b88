/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Remembers the paths from which a container's binds come. A container that was built in advance is
 * of use only while each path leads to the same directory, or still to none.
 */
#ifndef MOSIX_JOB_CONTAINER_MOUNT_ORIGINS_H
#define MOSIX_JOB_CONTAINER_MOUNT_ORIGINS_H

/* NULL is the empty list. */
struct mount_origins;

/* True if the failed lookup of a source says that there is none, rather than that home is away. */
bool mount_origin_is_missing(int error);
/* Notes that @source is bound at @target, or missing if that is NULL. Returns 0 or -ENOMEM. */
int mount_origins_add(struct mount_origins **list, const char *source, const char *target);
/* Looks every path up again, which may wait for the job's home. */
bool mount_origins_are_unchanged(const struct mount_origins *list);
void mount_origins_free(struct mount_origins *list);

#endif
