/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Limits each user's share of the daemon: connections to control.sock, and memory for their
 * messages and for jobs that are being started. Root is not limited.
 */
#ifndef MOSIX_DAEMON_BASE_USER_SHARE_H
#define MOSIX_DAEMON_BASE_USER_SHARE_H

#include <sys/types.h>
#include <uthash.h>

#include "common/net/channel.h"

struct user_share {
	uid_t uid;
	unsigned int connections;
	struct chan_budget memory;
	unsigned int warned; /* connections closed for exceeding the memory */
	UT_hash_handle hh;
};

/* Counts one more connection of @uid. Returns NULL if the user has too many, or without memory. */
struct user_share *user_share_take(struct user_share **table, uid_t uid);
/* Returns NULL if the user has no connection. */
struct user_share *user_share_find(struct user_share *table, uid_t uid);
void user_share_return(struct user_share **table, struct user_share *s);

#endif
