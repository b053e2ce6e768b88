/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys of a user's checkpoints (doc/checkpoints.md). */
#ifndef MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_KEY_H
#define MOSIX_DAEMON_HOME_SAVED_CHECKPOINT_KEY_H

#include "common/checkpoint/head.h"

struct mosixd;

/* Holds what struct checkpoint_keys points to. */
struct user_keys {
	uint8_t home[KEY_SIZE], cluster[KEY_SIZE];
};

/* Makes this node's secret at the first call. */
int user_keys_get(struct user_keys *ret, const struct mosixd *d, uint32_t uid, struct err *e);
void user_keys_wipe(struct user_keys *keys);
/*
 * Gets the keys, and verifies that the head of the file @name was signed for user @uid. Returns 0,
 * CHECKPOINT_OF_OTHER_HOME or a negative errno.
 */
int user_keys_for_head(struct user_keys *ret, const struct mosixd *d, uint32_t uid,
		       const struct checkpoint_head *h, const char *name, struct err *e);

#endif
