/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Divides the queue of a link among the users. A user may have as many bytes in it as are still
 * free, so one user's flood leaves room for another's packets.
 */
#ifndef MOSIX_RELAY_BACKLOG_H
#define MOSIX_RELAY_BACKLOG_H

#include <stddef.h>
#include <stdint.h>

#define BACKLOG_MAX (16u << 20)
#define BACKLOG_USERS 16

/* Starts as zeros. */
struct backlog {
	size_t queued; /* after the last packet */
	struct backlog_share {
		uint32_t uid;
		double bytes; /* an estimate */
	} shares[BACKLOG_USERS];
};

/* Returns true and counts the packet, if @uid may add @len bytes to the @queued ones. */
bool backlog_admit(struct backlog *b, size_t queued, uint32_t uid, size_t len);

#endif
