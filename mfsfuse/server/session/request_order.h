/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Orders a session's requests in mosix-mfsd. They run concurrently, with one exception: the client
 * has already answered writes with MFS_FLAG_BEHIND, so all its later requests must see them. Only
 * requests for the same mount wait, so that a frozen file system blocks no other.
 */
#ifndef MOSIX_MFSFUSE_SERVER_SESSION_REQUEST_ORDER_H
#define MOSIX_MFSFUSE_SERVER_SESSION_REQUEST_ORDER_H

#include "mfsfuse/server/session/request.h"

/*
 * Requests that would wait for each other anyway form a batch, which one thread runs. The first
 * function says whether a batch can go on after @last, the second whether with @next.
 */
bool order_may_extend_batch(const struct request *last);
bool order_joins_batch(const struct request *last, const struct request *next);
/* Records the request's place in the order. Call this before the next request is read. */
void order_enter(struct request *rq);
/* Waits for the earlier writes that the request must see. Call this before running it. */
void order_wait(struct request *rq);
/* Wakes the requests that wait for this one. Call this after sending its reply. */
void order_leave(struct request *rq);

#endif
