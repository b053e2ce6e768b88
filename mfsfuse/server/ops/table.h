/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs a request: checks the exports, and calls the handler of its operation. */
#ifndef MOSIX_MFSFUSE_SERVER_OPS_TABLE_H
#define MOSIX_MFSFUSE_SERVER_OPS_TABLE_H

#include <stdint.h>

#include "mfsfuse/server/session/request.h"

/*
 * Runs @rq with its user's identity. The thread also has the server's capabilities until the
 * operation calls request_become(). Returns 0 or a negative errno for the client.
 */
int request_run(struct request *rq, struct reply *rp);
/*
 * False for operations that get no reply. These stay out of the session's table of requests in
 * flight.
 */
bool op_has_reply(uint16_t op);
/* Returns the operation's name for statistics, or NULL if there is no such operation. */
const char *op_name(uint16_t op);
uint64_t op_count(uint16_t op);
/* False for operations that no request of the same user may hold up (request_put_aside()). */
bool op_can_be_put_aside(uint16_t op);
/* True if the operation must not run twice, so that its reply has to be cached. */
bool op_must_run_once(uint16_t op);

#endif
