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

#define USER_DEPUTIES_MAX 2048u

struct user_share {
	uid_t uid;
	unsigned int connections;
	struct chan_budget memory;
	size_t starting_bytes; /* the part of the used memory that starting jobs take */
	unsigned int warned;   /* connections closed for exceeding the memory */
	UT_hash_handle hh;
};

/* Counts one more connection of @uid. Returns NULL if the user has too many, or without memory. */
struct user_share *user_share_take(struct user_share **table, uid_t uid);
/* Returns NULL if the user has neither a connection nor a starting job. */
struct user_share *user_share_find(struct user_share *table, uid_t uid);
void user_share_return(struct user_share **table, struct user_share *s);
/* Changes what a starting job of @uid takes from @before to @bytes. */
void user_share_charge_start(struct user_share **table, uid_t uid, size_t before, size_t bytes);

#endif
