/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Listens on the node's TCP port, reads the preamble of each connection and routes it: peer links
 * to peer.c, joining machines to invite.c, image connections to the guest that waits for their
 * token, file-system connections to mosix-mfsd, and those of other relays to mosix-relay. Closes
 * any other connection without a reply.
 */
#ifndef MOSIX_DAEMON_CLUSTER_LISTENER_H
#define MOSIX_DAEMON_CLUSTER_LISTENER_H

#include "common/err.h"

struct mosixd;

int listener_new(struct mosixd *d, struct err *e);
void listener_free(struct mosixd *d);

#endif
