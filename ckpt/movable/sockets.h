/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Recognises the sockets whose other end is outside the job. Unless the job has its own network,
 * also TCP connections to others, sockets bound to an address that other nodes lack, and sockets
 * with waiting datagrams or connections.
 */
#ifndef MOSIX_CKPT_MOVABLE_SOCKETS_H
#define MOSIX_CKPT_MOVABLE_SOCKETS_H

#include "ckpt/movable/look.h"

/* Returns 0 or a negative errno. */
int sockets_check(struct look *l);

#endif
