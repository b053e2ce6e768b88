/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The client side of mosixd's control socket, for all commands in cli/. Calls block, and a
 * connection carries one request at a time.
 */
#ifndef MOSIX_CLI_BASE_DAEMON_CLIENT_H
#define MOSIX_CLI_BASE_DAEMON_CLIENT_H

#include <poll.h>

#include "common/err.h"
#include "common/net/channel.h"
#include "proto/mosix.pb-c.h"

#define CLIENT_QUEUE_MAX (8u << 20)

/*
 * Connects to the local daemon. Returns -ENOENT or -ECONNREFUSED if none runs, with advice in @e.
 */
int client_connect(struct chan **ret, struct err *e);
/* Call it when mosixd has hung up without an answer. Returns -EPROTO if its protocol is why. */
int client_check_release(struct err *e);

/* Returns what to poll() for on @c. poll() ignores the result if @c is NULL. */
struct pollfd client_pollfd(const struct chan *c);

Mosix__Request client_request(Mosix__RequestOp op);

/*
 * Receives each reply that has `more` set. Returning false stops the wait and makes that reply the
 * final one; the connection must not be used for another request then.
 */
typedef bool client_progress_fn(const Mosix__Reply *r, void *data);

/*
 * Sends @q and waits for the final reply, which the caller frees with msg_free(). Passes replies
 * with `more` set to @progress (may be NULL) as they arrive. Returns 0, -ECONNRESET, -EPROTO, or
 * the reply's own error negated, with its message in @e. Sets *ret only on success.
 */
int client_ask(struct chan *c, const Mosix__Request *q, client_progress_fn *progress, void *data,
	       Mosix__Reply **ret, struct err *e);
/* Like client_ask(), on a connection of its own. The second asks for OP_NODES. */
int client_ask_once(const Mosix__Request *q, Mosix__Reply **ret, struct err *e);
int client_ask_nodes(Mosix__Reply **ret, struct err *e);
/* Returns the reply's error as -errno with its message in @e, or 0 if it reports success. */
int client_error(const Mosix__Reply *m, struct err *e);

/* Returns a node's name from @nodes, a reply to OP_NODES or NULL, or else its number in @buf. */
const char *client_node_name(const Mosix__Reply *nodes, uint32_t node, char *buf, size_t size);

#endif
