/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Holds back the large messages that users can cause in any number, such as starts, while a link
 * has a backlog. They would otherwise overflow the link, or keep other jobs' output and tunnels
 * waiting.
 */
#ifndef MOSIX_DAEMON_CLUSTER_LINK_ROOM_H
#define MOSIX_DAEMON_CLUSTER_LINK_ROOM_H

#include <protobuf-c/protobuf-c.h>

#include "daemon/cluster/links.h"

/*
 * Returns false if the caller may send @bytes to @node at once. Otherwise calls @fn when it may, or
 * when the link is gone. Users take turns.
 */
bool link_room_wait(struct mosixd *d, uint32_t node, uint32_t uid, size_t bytes, link_wait_fn *fn,
		    uint64_t a, uint64_t b);
/* True if @m is large, and the backlog is too: an answer that cannot wait must then be an error. */
bool link_room_is_short(struct mosixd *d, uint32_t node, const ProtobufCMessage *m);
/* Forgets all waits without a call. */
void link_room_free(struct mosixd *d);

#endif
