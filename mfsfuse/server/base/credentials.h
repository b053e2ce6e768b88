/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Lets a thread of mosix-mfsd act as a client's user. It changes the file system uid and gid, the
 * supplementary groups and the capabilities of the calling thread only. A user gets the groups from
 * this node's user database and no capabilities at all: changing the fsuid alone would leave
 * CAP_SYS_ADMIN, CAP_SETFCAP and CAP_SYS_RESOURCE, which also bypass checks in file systems.
 */
#ifndef MOSIX_MFSFUSE_SERVER_BASE_CREDENTIALS_H
#define MOSIX_MFSFUSE_SERVER_BASE_CREDENTIALS_H

#include <sys/types.h>

/*
 * Saves the capabilities of the process. Call this once, before any thread exists. Returns 0 or a
 * negative errno.
 */
int credentials_init(void);

/* Prepares a thread that will act for users, and gives it a umask of its own. */
int credentials_thread_init(void);

/*
 * Makes the thread act as @uid. It uses @gid if the user database lists @uid in that group or knows
 * neither of them, and otherwise the user's primary group. Returns 0, -EPERM or -ENOMEM.
 */
int credentials_become(uid_t uid, gid_t gid);

/*
 * Enables all capabilities for the server's own work, until the next credentials_become(). The
 * thread keeps the last user's identity, which is all that counts on a network file system.
 */
void credentials_raise(void);
/* The same for one call, which must not switch users. */
void credentials_call_raised(void (*call)(void));
/* Like credentials_become() and then credentials_raise(), but mostly without a system call. */
void credentials_raise_as(uid_t uid, gid_t gid);

/* Drops cached users that are more than a minute old. */
void credentials_expire(void);

#endif
