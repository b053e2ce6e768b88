/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The order of requests. Threads carry out a session's requests side by side, with one exception: a
 * client has already answered the writes with MFS_FLAG_BEHIND, so all that it sends later must see
 * them. Only requests for the same mount wait, so that a frozen file system holds up no other one.
 */
#ifndef MOSIX_MFSFUSE_SERVER_REQUEST_ORDER_H
#define MOSIX_MFSFUSE_SERVER_REQUEST_ORDER_H

#include "mfsfuse/server/server.h"

/* Before the next request is read. */
void order_enter(struct request *rq);
/* Before it is carried out. */
void order_wait(struct request *rq);
/* After its reply was sent. */
void order_leave(struct request *rq);

#endif
