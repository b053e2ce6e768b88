/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries a command's three streams at one end of its channel. The reading side of a stream sends
 * only as much as the writing side can store. So both ends always read the channel, and a stream
 * that is stuck holds up neither the others, nor a signal, nor the news of a death.
 */
#ifndef MOSIX_CLI_RSH_PUMP_H
#define MOSIX_CLI_RSH_PUMP_H

#include "common/net/channel.h"

#define PUMP_STREAMS 3

struct pump;

/*
 * Borrows @c and takes @fds, which may block. The client reads the first and writes the others, and
 * the server does the opposite. A pump uses SIGALRM, and needs SIGPIPE ignored. Returns NULL if
 * memory is short.
 */
struct pump *pump_new(struct chan *c, const int fds[PUMP_STREAMS], bool is_server);
void pump_freep(struct pump **p);

/*
 * Waits until the channel, a stream or @other_fd is ready, and moves what it can. Returns 1 and a
 * frame that is not about streams, 0 without one, or the negative errno that has ended the channel.
 */
int pump_step(struct pump *p, int other_fd, struct chan_frame *ret);
/* True once standard output and error have ended, and this end holds nothing of them. */
bool pump_has_ended_output(const struct pump *p);
/* Returns 0, or the negative errno of a read or write that has lost data. */
int pump_error(const struct pump *p);

#endif
