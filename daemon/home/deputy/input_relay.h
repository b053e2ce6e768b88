/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Relays a deputy's input and signals to a job on another node, behind a barrier of the file system
 * (daemon/mfs/barrier.h). A user who changes a file and then tells the job so expects the job to
 * see the change. One barrier covers all frames that have arrived when it begins.
 */
#ifndef MOSIX_DAEMON_HOME_DEPUTY_INPUT_RELAY_H
#define MOSIX_DAEMON_HOME_DEPUTY_INPUT_RELAY_H

#include <stddef.h>

#include "common/net/channel.h"
#include "job/link/link.h"

struct job;
struct queued_message;

struct input_relay {
	struct queued_message *frames; /* oldest first */
	size_t bytes;                  /* memory that they take */
	bool barrier_pending;          /* a barrier is under way */
	unsigned int covered;          /* frames that wait for it; the others need the next one */
};

/* Sends @f, a valid frame of the job link, to the job's node, now or after a barrier. */
void input_relay_send(struct job *j, enum link_kind kind, const struct chan_frame *f);
/* Drops the held frames. The deputy sends them again on the next path. */
void input_relay_reset(struct job *j);

#endif
