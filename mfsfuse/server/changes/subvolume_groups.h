/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The kernel lets no fanotify group mix marks on a btrfs subvolume with any others. So whoever
 * watches files anywhere has one group for each subvolume, beside the group for all the rest.
 * The caller serialises all calls.
 */
#ifndef MOSIX_MFSFUSE_SERVER_CHANGES_SUBVOLUME_GROUPS_H
#define MOSIX_MFSFUSE_SERVER_CHANGES_SUBVOLUME_GROUPS_H

#include "mfsfuse/server/changes/fanotify.h"

struct subvolume_groups;

/* Returns NULL and sets errno if it fails. */
struct subvolume_groups *subvolume_groups_new(void);
void subvolume_groups_free(struct subvolume_groups *g);
/* Returns a descriptor that is readable while any of the groups has events. */
int subvolume_groups_fd(const struct subvolume_groups *g);
/* Returns the group for a mark on @fd: @usual, unless that is on btrfs. Returns -1 if it fails. */
int subvolume_groups_choose(struct subvolume_groups *g, int usual, int fd);
/* Like fan_read(), for all groups. Ignores NULL. */
void subvolume_groups_read(const struct subvolume_groups *g, struct fan_buffer *b,
			   void (*take)(const struct fan_event *e, void *arg), void *arg);
/* Ends all groups, and so their marks. */
void subvolume_groups_clear(struct subvolume_groups *g);

#endif
