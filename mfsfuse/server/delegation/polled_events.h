/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Receives the changes that this node makes on polled file systems (polling.h). Each of them needs
 * a fanotify group of its own: NFS has no file system ID, and two overlays may have the same.
 */
#ifndef MOSIX_MFSFUSE_SERVER_DELEGATION_POLLED_EVENTS_H
#define MOSIX_MFSFUSE_SERVER_DELEGATION_POLLED_EVENTS_H

#include "mfsfuse/server/changes/fanotify.h"

/* Returns a descriptor that is readable while any group has events, or a negative errno. */
int polled_events_start(void);
/* Gets the key by which the events of @device name @fd. Returns 0 or a negative errno. */
int polled_events_key(uint32_t device, int fd, struct object_key *ret);

/* The rest needs deleg.lock. */

/* Returns a new group for the marks on @device, or a negative errno. */
int polled_events_open(uint32_t device);
void polled_events_close(int group);
/* Like fan_read(), for all groups. */
void polled_events_read(struct fan_buffer *b, void (*take)(const struct fan_event *e, void *arg));

#endif
