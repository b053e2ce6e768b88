/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Writes common/mfs_events.h. */
#ifndef MOSIX_MFSFUSE_SERVER_EVENT_RECORD_H
#define MOSIX_MFSFUSE_SERVER_EVENT_RECORD_H

#include "mfsfuse/server/delegation/delegations.h"

/* Begins a new file. Without it, or if that fails, nothing is recorded. */
int record_start(const char *path);
/* @name may be NULL. */
void record_event(const struct session *listener, const struct object_key *key, uint64_t mask,
		  uint64_t move, const char *name);

#endif
