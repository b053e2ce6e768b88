/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What one user may take of this daemon: connections to control.sock, and memory for messages on
 * them and for jobs that are being started. Root may take all.
 */
#ifndef MOSIX_DAEMON_BASE_USER_SHARE_H
#define MOSIX_DAEMON_BASE_USER_SHARE_H

#include "common/net/channel.h"
#include <sys/types.h>
#include <uthash.h>

struct user_share {
	uid_t uid;
	unsigned int connections;
	struct chan_budget memory;
	unsigned int warned; /* how often a connection had to be closed for that */
	UT_hash_handle hh;
};

/* One more connection of the user. NULL: that is too many. */
struct user_share *user_share_take(struct user_share **table, uid_t uid);
/* NULL: the user has no connection. */
struct user_share *user_share_find(struct user_share *table, uid_t uid);
void user_share_return(struct user_share **table, struct user_share *s);

#endif
