/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Moves the sockets of a job that has its own network, together with criu. criu carries listeners
 * and the connections that the job holds. This module adds connections that wait to be accepted,
 * the ends of finished ones, unread datagrams and further options. Connections that the job has
 * closed finish at the source; see relay/closing_flows.h.
 *
 * The guest calls these functions from inside the job's network namespace, while the job is frozen
 * and the relay holds its input. They return 0 or a negative errno.
 *
 * 	source       live_sockets_take(), criu's dump; after an abort live_sockets_resume()
 * 	destination  live_sockets_prepare(), criu's restore, live_sockets_restore()
 * 	both         live_sockets_shrink_buffers() when the job has run for a moment
 */
#ifndef MOSIX_CKPT_SOCKETS_LIVE_SOCKETS_H
#define MOSIX_CKPT_SOCKETS_LIVE_SOCKETS_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "ckpt/sockets.pb-c.h"
#include "ckpt/sockets/socket_table.h"

enum loopback_filter {
	LOOPBACK_OPEN,
	LOOPBACK_DROPS_RESETS,
	LOOPBACK_DROPS_ALL,
};

struct live_sockets {
	Sockets__State *state; /* what travels besides criu's images; NULL outside of a move */
	enum loopback_filter filter;
	int sniffer; /* a packet socket, or -1 */

	/* The UDP sockets whose receive buffers are enlarged for the input that was held. */
	ino_t *enlarged;
	size_t enlarged_count, enlarged_capacity;
};

#define LIVE_SOCKETS_NULL      \
	{                      \
		.sniffer = -1, \
	}

/*
 * Fills l->state from the job in @cgroup, which has @address and the TCP sockets in @t. Changes the
 * job's sockets, so call live_sockets_resume() if the job stays, even after a failure.
 */
int live_sockets_take(struct live_sockets *l, const char *cgroup, uint32_t address,
		      const struct socket_table *t);
/* Gives the job back what was taken, and repairs what a killed criu has left behind. */
int live_sockets_resume(struct live_sockets *l, const char *cgroup);

/* Prepares the new, empty namespace for the restore of l->state. */
int live_sockets_prepare(struct live_sockets *l);
/*
 * Completes the sockets that criu has restored. With @from_checkpoint it resets the connections to
 * the outside instead, because their other ends have long moved on.
 */
int live_sockets_restore(struct live_sockets *l, const char *cgroup, bool from_checkpoint);

/* Gives the enlarged buffers their own sizes back. Works from any namespace, while the job runs. */
void live_sockets_shrink_buffers(struct live_sockets *l, const char *cgroup);

#endif
