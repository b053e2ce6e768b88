/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A non-blocking client of mosixd's control socket, for commands of mosixctl that also watch a
 * terminal or signals. One request is in flight at a time. If the daemon goes away, the next
 * request reconnects.
 */
#ifndef MOSIX_CLI_CTL_CORE_ASYNC_CLIENT_H
#define MOSIX_CLI_CTL_CORE_ASYNC_CLIENT_H

#include "cli/base/daemon_client.h"

struct async_client {
	struct chan *chan; /* NULL: not connected */
	bool busy;         /* a request is in flight */
};

void async_client_done(struct async_client *a);
/*
 * Sends @q, connecting first if needed. Returns 0, -EBUSY if a request is in flight, or the error
 * from connecting or sending.
 */
int async_client_send(struct async_client *a, const Mosix__Request *q, struct err *e);
/* Abandons the reply to the request in flight. The daemon still carries out the request. */
void async_client_abandon(struct async_client *a);
/*
 * Reads the next reply, if there is one. Returns 1 with the reply in *ret (msg_free()); it is the
 * last one unless its `more` is set. Returns 0 if no reply has arrived yet, or a negative errno
 * with @e if none will. An error that the daemon reports counts as a reply.
 */
int async_client_receive(struct async_client *a, Mosix__Reply **ret, struct err *e);

#endif
