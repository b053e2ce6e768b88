/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the sessions of mosix-mfsd across execve(): their open files, locks, pins and cached
 * replies. The descriptors stay open, and a memory file says what each is for. Delegations and
 * subscriptions to events are not saved, because clients renew them on each connection.
 */
#ifndef MOSIX_MFSFUSE_SERVER_UPGRADE_SAVED_SESSIONS_H
#define MOSIX_MFSFUSE_SERVER_UPGRADE_SAVED_SESSIONS_H

#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

struct session;

struct session_list {
	struct session **v;
	size_t count, size;
	bool incomplete; /* out of memory */
};

/*
 * Returns the memory file, or a negative errno. The caller holds the locks of all sessions. @age is
 * deleg_age().
 */
int sessions_save(const struct session_list *l, uint64_t age, struct err *e);
/* Undoes sessions_save() if execve() has failed, with the same locks held. Closes @fd. */
void sessions_unsave(const struct session_list *l, int fd);
/* Restores the sessions before any client connects. Closes @fd. Returns 0 or a negative errno. */
int sessions_restore(int fd);

#endif
