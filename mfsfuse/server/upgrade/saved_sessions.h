/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the sessions of mosix-mfsd across execve(): their open files, locks, pins and cached
 * replies. The descriptors stay open, and a memory file says what each is for. Delegations and
 * subscriptions to events are not saved, because clients renew them on each connection.
 */
#ifndef MOSIX_MFSFUSE_SERVER_UPGRADE_SAVED_SESSIONS_H
#define MOSIX_MFSFUSE_SERVER_UPGRADE_SAVED_SESSIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"
#include "mfsfuse/wire/wire.h"

struct session;

struct session_list {
	struct session **v;
	size_t count, size;
	bool incomplete; /* out of memory */
};

/*
 * Returns the memory file, or a negative errno. The caller holds the locks of all sessions. @age is
 * deleg.age.
 */
int sessions_save(const struct session_list *l, uint64_t age, struct err *e);
/* Undoes sessions_save() if execve() has failed, with the same locks held. Closes @fd. */
void sessions_unsave(const struct session_list *l, int fd);
/* Restores the sessions before any client connects. Closes @fd. Returns 0 or a negative errno. */
int sessions_restore(int fd);

/* The modules that own the state provide the following. */

struct saved_lock_owner {
	struct mfs_fh node;
	uint64_t owner;
	uint64_t file; /* the open file with which it ends; 0: none */
	int fd;
	bool shared;
};

/* ops/lock.c. The first needs the session's lock; the second takes ownership of the descriptor. */
void lock_owners_each(struct session *s, void (*fn)(void *arg, const struct saved_lock_owner *o),
		      void *arg);
int lock_owner_restore(struct session *s, const struct saved_lock_owner *saved);

#endif
